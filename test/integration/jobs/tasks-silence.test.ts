/** A peer is lost during a task: its VM is gone, or its daemon hangs. Its connections stay open. */
import { once } from "node:events";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { z } from "zod";
import type { FormRequest } from "../../../lib/api/wire";
import { askPeer, textOf } from "../../../lib/daemon/tasks/peer-request";
import { RemoteTasks } from "../../../lib/daemon/tasks/remote";
import type { PeerTask } from "../../../lib/daemon/tasks/task";
import { issuePeerCert } from "../../../lib/pki";
import { FarPort } from "../../support/far-port";
import { fakeSeconds } from "../../support/fake-seconds";
import { Link } from "../../support/link";
import { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

/** The longest deadline of any task: that of pulling images. */
const HOUR = { deadlineMs: 3_600_000 };
const work: PeerTask<Record<string, never>, unknown> = {
  name: "work",
  params: z.strictObject({}),
  run: () => new Promise(() => undefined),
};

const NEWCOMER = { name: "peer-4", address: "127.0.0.1" };

const dir = temporaryDir();
let peers: Peers;
let clock: ReturnType<typeof fakeSeconds>;
const closing: (() => void)[] = [];

beforeEach(async () => {
  peers = await Peers.start(dir.path(), [work as unknown as PeerTask]);
  clock = fakeSeconds();
});
afterEach(async () => {
  clock.stop();
  closing.splice(0).forEach((close) => close());
  await peers.stop();
});

/** Tasks of a leader that reaches peer-2 at this address. */
function leading(host: string, port: number): RemoteTasks {
  const { config, gate, taskContext } = peers.elect("peer-1");
  const [one, two, three] = peers.spec.peers;
  const ports = { ...peers.spec.ports, daemon: port };
  const spec = { ...peers.spec, ports, peers: [one!, { ...two!, address: host }, three!] };
  const term = (): string | undefined => peers.termOf("peer-1");
  return new RemoteTasks({
    identity: config.identity,
    tls: config.tls,
    spec: () => spec,
    gate,
    term,
    context: taskContext,
  });
}

function outcomeOf(work: Promise<unknown>): { is: string } {
  const outcome = { is: "under way" };
  work.then(
    () => (outcome.is = "done"),
    (error: Error) => (outcome.is = error.message),
  );
  return outcome;
}

test("notices within 5 s that a VM is gone", async () => {
  const [host, port] = ["127.0.0.112", peers.spec.ports.daemon];
  const vm = await FarPort.open({ host, port }, { host: peers.spec.peers[1]!.address, port });
  closing.push(() => vm.stop());
  const outcome = outcomeOf(leading(host, port).run("peer-2", work, {}, HOUR));
  await clock.pass(60);
  expect(outcome.is).toBe("under way");
  await vm.freeze();
  await clock.pass(5);
  expect(outcome.is).toBe(
    `peer-2: its daemon cannot be reached: nothing responds at ${host}:${port}; check that the VM is up and has its network`,
  );
});

test("notices within 30 s that a daemon hangs", async () => {
  const link = await Link.to(peers.spec.ports.daemon, peers.spec.peers[1]!.address);
  closing.push(() => link.close());
  const outcome = outcomeOf(leading("127.0.0.1", link.port).run("peer-2", work, {}, HOUR));
  await clock.pass(60);
  expect(outcome.is).toBe("under way");
  link.cut();
  await clock.pass(20);
  expect(outcome.is).toBe("under way");
  await clock.pass(11);
  expect(outcome.is).toBe("peer-2: its daemon cannot be reached: it has not responded for 30 s");
});

test("gives up a download within 30 s after it stops halfway", async () => {
  const { certPem: cert, keyPem: key } = await issuePeerCert(peers.ca, { ...NEWCOMER, days: 1 });
  const server = https.createServer({ cert, key }, ({ url }, response) => {
    if (url === "/health") response.end("{}");
    else response.write("the first half");
  });
  closing.push(
    () => server.close(),
    () => server.closeAllConnections(),
  );
  server.listen(0, NEWCOMER.address);
  await once(server, "listening");
  const link = await Link.to((server.address() as AddressInfo).port, NEWCOMER.address);
  closing.push(() => link.close());
  const to = { peer: NEWCOMER, port: link.port, tls: peers.elect("peer-1").config.tls };
  const { signal } = new AbortController();
  const outcome = outcomeOf(askPeer(to, { method: "GET", path: "/file", signal }).then(textOf));
  await clock.pass(60);
  expect(outcome.is).toBe("under way");
  link.cut();
  await clock.pass(31);
  expect(outcome.is).toBe("peer-4: its daemon cannot be reached: it has not responded for 30 s");
});

test("waits two minutes for a running daemon that doesn't answer an admission", async () => {
  const { certPem: cert, keyPem: key } = await issuePeerCert(peers.ca, { ...NEWCOMER, days: 1 });
  const server = https.createServer({ cert, key }, ({ url }, response) => {
    if (url === "/health") response.end("{}");
  });
  closing.push(
    () => server.close(),
    () => server.closeAllConnections(),
  );
  server.listen(0, NEWCOMER.address);
  await once(server, "listening");
  const ports = { ...peers.spec.ports, daemon: (server.address() as AddressInfo).port };
  const request = { spec: { ...peers.spec, ports } } as FormRequest;
  const { tasks } = peers.elect("peer-1");
  const outcome = outcomeOf(tasks.admit(NEWCOMER, request, new AbortController().signal));
  await clock.pass(115);
  expect(outcome.is).toBe("under way");
  await clock.pass(10);
  expect(outcome.is).toBe("peer-4: admit: timed out after 120 s");
});
