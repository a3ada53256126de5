import { stopAndEndSessions } from "../../../lib/daemon/tasks/former-sessions";
import type { TaskContext } from "../../../lib/daemon/tasks/task";
import type { EventsOptions } from "../../../lib/docker/interface";
import { specOf } from "./support";

const spec = specOf("/data");
const [own, other] = spec.peers.map(({ address }) => address);
const session = (name: string, at: string, lease: string) => ({
  key: `by-dev/meta/session/${name}`,
  value: JSON.stringify({ ServerID: 1, Address: at }),
  lease,
});

let entries: ReturnType<typeof session>[];
let ended: string[];
let listener: EventsOptions;
let ctx: Pick<TaskContext, "adapters" | "config">;

beforeEach(() => {
  ended = [];
  entries = [
    session("rootcoord", `${own}:22125`, "coord"),
    session("rootcoord-1", `${own}:22125`, "coord"),
    session("querycoord-1", `${own}:19531`, "coord-2"),
    session("proxy-2", `${own}:19529`, "proxy"),
    session("rootcoord-3", `${other}:22125`, "other"),
  ];
  const store = {
    range: async () => ({ entries, revision: "1" }),
    revokeLease: async (lease: string) => void ended.push(lease),
    leaseKeys: async (lease: string) =>
      entries.flatMap((entry) => (entry.lease === lease ? [entry.key] : [])),
  };
  const docker = { components: { events: async (o: EventsOptions) => void (listener = o) } };
  ctx = { adapters: { store, docker }, config: { identity: spec.peers[0] } } as unknown as typeof ctx;
});

test("ends the sessions of replaced containers, but not those of the new ones", async () => {
  await stopAndEndSessions(ctx, spec, ["coord"], async () => {
    expect(ended).toEqual([]);
    entries.push(session("rootcoord-4", `${own}:22125`, "new"));
  });
  expect(ended.sort()).toEqual(["coord", "coord-2"]);
});

test("ends a role's sessions when its process exits, without waiting for the new container", async () => {
  await stopAndEndSessions(ctx, spec, ["coord", "proxy"], async () => {
    listener.onEvent({ action: "kill", service: "proxy" }, 0);
    listener.onEvent({ action: "die", service: "coord" }, 0);
    await new Promise(setImmediate);
    expect(ended).toEqual(["coord", "coord-2"]);
  });
  expect([ended, listener.signal.aborted]).toEqual([["coord", "coord-2", "proxy"], true]);
});

test("ends no sessions for a component that is not part of Milvus", async () => {
  await stopAndEndSessions(ctx, spec, ["nginx"], async () => undefined);
  expect(ended).toEqual([]);
});

test("replaces containers even if etcd doesn't answer", async () => {
  ctx.adapters.store.range = () => Promise.reject(new Error("no leader"));
  expect(await stopAndEndSessions(ctx, spec, ["coord"], async () => "done")).toBe("done");
});
