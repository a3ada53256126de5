import { Liveness } from "../../../lib/daemon/supervisor/containers/liveness";
import type { Component } from "../../../lib/docker/interface";
import { HttpTimeout } from "../../../lib/util/http";
import { spec } from "../cluster/fixture";

test.each([
  ["is hung if its checks time out", 1_000, ["nginx"]],
  ["is not hung if the daemon has stalled during each check", 3_000, []],
])("an nginx that uses no CPU time %s", async (_, checkMs, hung) => {
  let nowMs = 0;
  const get = (): Promise<never> => ((nowMs += checkMs), Promise.reject(new HttpTimeout("timed out")));
  const liveness = new Liveness({ http: { get }, components: { cpuNs: async () => 1 }, now: () => nowMs });
  const nginx = { service: "nginx", phase: "running", health: "healthy" } as Component;
  for (let i = 0; i < 3; i++) await liveness.check(spec(), "peer-1", nginx, true);
  expect(liveness.hung).toEqual(hung);
});
