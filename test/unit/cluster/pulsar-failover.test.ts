import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { peers, problems } from "./fixture";

const failover = (more: object, others: Partial<ClusterSpecInput> = {}): string[] =>
  problems({
    queue: {
      pulsarSingleton: { host: "peer-2", failover: { host: "peer-3", afterSeconds: 600, ...more } },
    },
    ...others,
  }).filter((line) => line.includes("failover"));
const AT = "error queue.pulsarSingleton.failover";

test("warns that a failover of Pulsar loses writes", () => {
  expect(failover({})).toEqual([
    "warning queue.pulsarSingleton.failover: if peer-2 is gone for 600 s, an empty Pulsar starts on peer-3 automatically: writes " +
      "that were acknowledged but not yet flushed to the object store are lost",
  ]);
});

test.each([
  ["another host", { host: "peer-2" }, `${AT}.host: "peer-2" is Pulsar's own host; choose another peer`],
  [
    "a host that is a peer",
    { host: "peer3" },
    `${AT}.host: "peer3" is not a peer of this cluster; did you mean "peer-3"?`,
  ],
  ["at least a minute", { afterSeconds: 59 }, `${AT}.afterSeconds: 59 is not an integer from 60 to 86400`],
])("failover needs %s", (_, more, expected) => {
  expect(failover(more)).toEqual([expected]);
});

test("failover needs a majority of etcd without the host, and Pulsar's default directory", () => {
  const queue = { pulsarSingleton: { host: "peer-2", failover: { host: "peer-1", afterSeconds: 600 } } };
  const found = problems({ peers: peers(2), queue }).filter((line) => line.includes("not a majority"));
  expect(found).toEqual([
    `${AT}: without peer-2, 1 of 2 etcd members are left, which is not a majority; use at least three peers`,
  ]);
  expect(failover({}, { dataDirs: { pulsar: "/fast/pulsar" } })).toEqual([
    `${AT}: dataDirs.pulsar is only prepared on Pulsar's host; remove one of the two`,
  ]);
});
