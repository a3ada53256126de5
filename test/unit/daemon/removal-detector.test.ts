import { RemovalDetector } from "../../../lib/daemon/identity/removal-detector";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { soon } from "./jobs-support";
import { identityOf, specOf } from "./support";

const spec = specOf("/data");
const without = (name: string): ClusterSpec => ({
  ...spec,
  peers: spec.peers.filter((p) => p.name !== name),
});
const moved = {
  ...spec,
  peers: spec.peers.map((p) => (p.name === "peer-3" ? { ...p, address: "198.18.0.99" } : p)),
};

/** peer-3, which uses generation 2 of the spec. `answers`: by name of the peer; the others don't answer. */
function peer3(
  answers: Record<string, { spec: ClusterSpec; generation: number }>,
  onRemoved: (generation: number) => void = () => undefined,
): RemovalDetector {
  return new RemovalDetector({
    identity: identityOf("/data", "peer-3"),
    own: () => ({ spec, generation: 2 }),
    ask: async ({ name }) => answers[name] ?? Promise.reject(new Error("no answer")),
    onRemoved,
    tickMs: 1,
  });
}

test.each([
  ["it was removed", { "peer-1": { spec: without("peer-3"), generation: 3 } }, 3],
  ["it was replaced by another VM", { "peer-1": { spec: moved, generation: 4 } }, 4],
  [
    "it was removed, and the first peer that it asks is down",
    { "peer-2": { spec: without("peer-3"), generation: 3 } },
    3,
  ],
  ["the spec has changed, but the peer is still in it", { "peer-1": { spec, generation: 3 } }, undefined],
  ["the other peer has an older spec", { "peer-1": { spec: without("peer-3"), generation: 1 } }, undefined],
  ["nobody answers", {}, undefined],
])("a peer that returns: %s", async (_, answers, expected) => {
  expect(await peer3(answers as Record<string, { spec: ClusterSpec; generation: number }>).removedIn()).toBe(
    expected,
  );
});

test.each([
  ["is still running", { spec: without("peer-3"), generation: 3, unfinished: { job: "j", spec } }, undefined],
  ["was undone", { spec: without("peer-3"), generation: 3 }, 3],
  ["has succeeded", { spec, generation: 4 }, undefined],
])("a peer that returns after it went down during its join: the join %s", async (_, answer, expected) => {
  const watch = new RemovalDetector({
    identity: identityOf("/data", "peer-3"),
    own: () => ({ spec, generation: 0 }),
    ask: async () => answer,
    onRemoved: () => undefined,
  });
  expect(await watch.removedIn()).toBe(expected);
});

test("reports a removal once, and then stops asking", async () => {
  const told: number[] = [];
  const watch = peer3({ "peer-1": { spec: without("peer-3"), generation: 3 } }, (n) => told.push(n));
  watch.start();
  await soon("it is reported", () => told.length > 0);
  await watch.stop();
  expect(told).toEqual([3]);
});
