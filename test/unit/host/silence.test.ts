/** A VM or a jump host loses power or its network: connections stay open, but nothing answers. */
import { Host, type HostError, type SshOptions } from "../../../lib/host";
import { fakeSeconds } from "../../support/fake-seconds";
import { onFakeClock } from "../../support/fake-time";
import { Link } from "../../support/link";
import { ED25519, startServer, type TestServerOptions } from "./ssh-server";
import { failure } from "./support";

let clock: ReturnType<typeof fakeSeconds> | undefined;
const closing: (() => unknown)[] = [];
afterEach(async () => {
  clock?.stop();
  clock = undefined;
  for (const close of closing.splice(0).reverse()) await close();
});

async function server(o: TestServerOptions = {}): Promise<{ login: SshOptions; link: Link }> {
  const { port, stop } = await startServer(o);
  const link = await Link.to(port);
  closing.push(stop, () => link.close());
  const login = { host: "127.0.0.1", port: link.port, user: "root", privateKey: ED25519.private };
  return { login: { ...login, timeoutSeconds: 10 }, link };
}

async function connect(o: SshOptions): Promise<Host> {
  const host = await Host.connect(o);
  closing.push(() => host.close());
  return host;
}

/** The error of `work`, as soon as it has failed. */
function failureOf(work: Promise<unknown>): { is?: HostError } {
  const found: { is?: HostError } = {};
  void failure(work).then((error) => (found.is = error));
  return found;
}

test.each(["the VM", "its jump host"])("a command fails within 30 s if %s loses power", async (gone) => {
  const [vm, jump] = [await server(), await server()];
  clock = fakeSeconds();
  const host = await connect({ ...vm.login, jump: gone === "the VM" ? undefined : jump.login });
  const failed = failureOf(host.run("sleep 3600", { deadlineMs: 3_600_000, what: "pull image" }));
  await clock.pass(60);
  expect(failed.is).toBeUndefined();
  (gone === "the VM" ? vm : jump).link.cut();
  await clock.pass(31);
  expect(failed.is?.kind).toBe("connection-lost");
});

test("gives up at the deadline if a VM behind a jump host never answers", async () => {
  let onForward!: () => void;
  const forwarding = new Promise<void>((resolve) => (onForward = resolve));
  const [vm, jump] = [await server(), await server({ forwarding: "silent", onForward })];
  const attempt = () => failure(connect({ ...vm.login, jump: jump.login, timeoutSeconds: 2 }));
  const { result, ms } = await onFakeClock(attempt, forwarding);
  expect((await result).kind).toBe("unreachable");
  expect(ms).toBeLessThan(5_000);
});

test("stops waiting for a VM behind a jump host when the caller aborts", async () => {
  const [vm, jump] = [await server(), await server({ forwarding: "silent" })];
  const error = await failure(Host.connect({ ...vm.login, jump: jump.login }, AbortSignal.timeout(500)));
  expect(error.kind).toBe("aborted");
});

test("gives up after 10 s if a forwarded port doesn't answer", async () => {
  const { login } = await server({ forwarding: "silent" });
  clock = fakeSeconds();
  const host = await connect(login);
  const failed = failureOf(host.forward("127.0.0.1", 19500));
  await clock.pass(11);
  expect(failed.is?.message).toMatch(
    /connect to 127\.0\.0\.1:19500 from the host failed: timed out after 10 s/,
  );
});

test("a connection to a lost VM doesn't keep the program from ending once it is closed", async () => {
  const { login, link } = await server();
  clock = fakeSeconds();
  const host = await connect(login);
  link.cut();
  const open = sockets();
  host.close();
  await clock.pass(3);
  expect(sockets()).toBe(open - 1);
});

function sockets(): number {
  return process.getActiveResourcesInfo().filter((resource) => resource === "TCPSocketWrap").length;
}
