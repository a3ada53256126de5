import { DaemonError } from "../../../lib/api/client";
import type { Occupant } from "../../../lib/host";
import { membershipOf } from "../../../lib/provider/resources/peer/membership";
import type { PeerSession } from "../../../lib/provider/resources/peer-session";

const PEERS = [1, 2, 3].map((n) => ({ name: `peer-${n}`, address: `198.18.0.1${n}` }));
const THIRD = { cluster_id: "vectors-1", address: "198.18.0.13" };
const identity = { clusterId: "vectors-1", ...PEERS[2]! };
const member: Occupant = { identity, state: "member", peers: PEERS, unrecorded: false };

type Answer = readonly string[] | Error;
const away = new Error("away");
const inNone = new DaemonError("peer", 409, {
  type: "about:blank",
  title: "Conflict",
  status: 409,
  detail: "in no cluster",
});

/** `answers` has, for each of the other peers, the names of the current members or an error. */
async function membership(occupant: Occupant, ...answers: readonly Answer[]): Promise<string> {
  const daemonOf = ({ name }: { name: string }): object => ({
    spec: async () => {
      const answer = answers[PEERS.findIndex((peer) => peer.name === name)]!;
      if (answer instanceof Error) throw answer;
      return { spec: { peers: PEERS.filter((peer) => answer.includes(peer.name)) } };
    },
  });
  return (await membershipOf({ daemonOf } as unknown as PeerSession, occupant, THIRD)).kind;
}

const unnamed: Occupant = { ...member, identity: undefined };

const forming: Occupant = { ...member, state: "forming" };
const joining: Occupant = { ...member, state: "unjoined" };

test.each<[string, string, Occupant, Answer[]]>([
  ["member", "another peer lists it", member, [["peer-1", "peer-2", "peer-3"], away]],
  ["member", "no other peer answers", member, [away, away]],
  ["member", "one of the others has lost its data, and one is down", member, [inNone, away]],
  ["former", "the others have replaced it", member, [["peer-1", "peer-2"], away]],
  ["last", "all others are in no cluster any more", member, [inNone, inNone]],
  ["member", "its identity is gone, but another peer lists it", unnamed, [["peer-3"], away]],
  ["unclear", "its identity is gone, and no other peer answers", unnamed, [away, away]],
  ["unclear", "its identity is gone, and its record has another address", { ...unnamed, peers: [] }, []],
  ["foreign", "another cluster has it", { ...member, identity: { ...identity, clusterId: "b-2" } }, []],
  ["none", "it was never a member", { ...member, state: "unjoined", peers: [] }, []],
  ["member", "it is forming the cluster, and another peer has finished that", forming, [inNone, ["peer-3"]]],
  ["member", "it is joining the cluster", joining, [["peer-1", "peer-2", "peer-3"], away]],
  ["former", "it was joining, but the others don't list it any more", joining, [["peer-1", "peer-2"], away]],
  ["forming", "it is forming the cluster, and so are all others", forming, [inNone, inNone]],
  ["member", "it is forming the cluster, and one of the others is down", forming, [inNone, away]],
])("%s: %s", async (kind, _why, occupant, answers) => {
  expect(await membership(occupant, ...answers)).toBe(kind);
});
