import { parse } from "yaml";
import { withFormerDefaults, withNewDefaults } from "../../../lib/cluster/new-defaults";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { summary } from "../../../lib/plan/summary";
import { touched } from "../../../lib/plan/touched";
import { composeFile, withMemory } from "../../../lib/render/compose";
import { input, spec } from "../cluster/fixture";

const GIB = 2 ** 30;

function services(of: ClusterSpec, totalBytes: number): Record<string, Record<string, unknown>> {
  const { content } = withMemory(composeFile(of, of.peers[0]!), totalBytes);
  return (parse(content) as { services: Record<string, Record<string, unknown>> }).services;
}

test("the roles divide the VM's memory, unless they have a limit, and the plan shows the shares", () => {
  const divided = spec({ resourceShares: true, resources: { proxy: { memoryMb: 2048 } } });
  const limits = (gib: number): unknown[] =>
    ["querynode", "coord", "proxy", "etcd"].map((name) => services(divided, gib * GIB)[name]!.mem_limit);
  expect(limits(31.4)).toEqual(["11745m", "2856m", "2048m", undefined]);
  expect(limits(7.7)).toEqual(["3031m", "1024m", "2048m", undefined]);
  expect(summary(divided).at(-1)).toBe(
    "memory limits on peer-1, peer-2, peer-3: coord 9%, proxy 2048 MiB, query 37%, data 14%, index 14%",
  );
});

test("etcd and nginx get more CPU time, and the OOM killer takes Milvus first", () => {
  const { etcd, nginx, minio, querynode } = services(spec({ resourceShares: true }), 16 * GIB);
  expect([etcd, nginx, minio, querynode].map((s) => [s!.cpu_shares, s!.oom_score_adj])).toEqual([
    [8192, undefined],
    [8192, undefined],
    [undefined, 300],
    [undefined, 800],
  ]);
});

test("only new clusters get shares by default, and opting out restarts nothing in an older one", () => {
  const older = { resourceShares: true, firewall: true };
  const inputs = [
    withNewDefaults(input()),
    withNewDefaults(input(), older),
    withFormerDefaults(input(), older),
  ];
  expect(inputs.map(({ resourceShares }) => resourceShares)).toEqual([true, undefined, undefined]);
  expect(touched(spec(), spec({ resourceShares: false }))).toEqual([]);
});

test("nginx restarts when it starts or stops listening on a virtual IP, and only then", () => {
  const at = (virtualIp?: string, internalPorts?: "closed"): ClusterSpec =>
    spec({ virtualIp, security: { internalPorts } });
  const restarts = (from: ClusterSpec, to: ClusterSpec): string[] => [
    ...new Set(touched(from, to).map(({ service }) => service)),
  ];
  const [first, second] = ["198.18.0.10/24", "198.18.0.9/24"];
  expect(restarts(at(undefined, "closed"), at(first, "closed"))).toEqual(["nginx"]);
  expect(restarts(at(first), at(first, "closed"))).toEqual(["nginx"]);
  expect([restarts(at(first, "closed"), at(second, "closed")), restarts(at(), at(first))]).toEqual([[], []]);
});
