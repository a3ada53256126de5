import { createServer, type AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { BoundedText } from "../../../lib/host/command-io";
import { localHost, failure, type LocalHost } from "./support";

let local: LocalHost | undefined;
afterEach(async () => {
  await local?.stop();
  local = undefined;
});

async function start(...args: Parameters<typeof localHost>): Promise<LocalHost> {
  return (local = await localHost(...args));
}

describe("run", () => {
  test("returns exit code, standard output and standard error, also of a failed command", async () => {
    const { host } = await start();
    expect(await host.run("echo out; echo err >&2; exit 3")).toEqual({
      code: 3,
      stdout: "out\n",
      stderr: "err\n",
    });
  });

  test("takes any script: quotes, newlines, dollars", async () => {
    const { host } = await start();
    const { stdout } = await host.run(`x='a b'\nprintf '%s|%s' "$x" "it's \\$5"`);
    expect(stdout).toBe("a b|it's $5");
  });

  test("uses the C locale, so that messages can be parsed whatever the host's locale is", async () => {
    const { host } = await start({ env: { LC_ALL: "de_DE.UTF-8" } });
    expect((await host.run("echo $LC_ALL")).stdout).toBe("C\n");
  });

  test.each<[string, string | Buffer | Readable]>([
    ["text", "hello"],
    ["bytes", Buffer.from("hello")],
    ["a stream", Readable.from([Buffer.from("hel"), Buffer.from("lo")])],
  ])("sends %s as input", async (_title, input) => {
    const { host } = await start();
    expect((await host.run("cat", { input })).stdout).toBe("hello");
  });

  test("succeeds if a command ends before it has read all its input", async () => {
    const { host } = await start();
    const input = Readable.from((function* () { for (let i = 0; i < 200; i++) yield Buffer.alloc(65536); })()); // prettier-ignore
    expect((await host.run("echo enough", { input })).stdout).toBe("enough\n");
  });

  test("says why the input can't be read", async () => {
    const { host } = await start();
    const input = new Readable({ read() { this.destroy(new Error("EIO: bad disk")); } }); // prettier-ignore
    const error = await failure(host.run("cat", { input, what: "send the image" }));
    expect(error.message).toMatch(/send the image failed: EIO: bad disk/);
  });

  test("keeps the end of an endless output", async () => {
    const { host } = await start();
    const { stdout } = await host.run("head -c 3000000 /dev/zero | tr '\\0' x; echo the end");
    expect(stdout.length).toBeLessThan(1_100_000);
    expect(stdout).toMatch(/^\[\d+ bytes truncated\]\nx+the end\n$/);
  });

  test("says at the deadline what ran and for how long, and the connection stays usable", async () => {
    const { host, server } = await start();
    const error = await failure(host.run("sleep 600", { deadlineMs: 200, what: "wait for Docker" }));
    expect(error.kind).toBe("deadline");
    expect(error.message).toBe(
      `root@127.0.0.1:${server.port}: wait for Docker failed: still running after 0 s. Check the load and the network of the host`,
    );
    expect((await host.run("echo on")).stdout).toBe("on\n");
  });

  test("reports a connection that is lost while a command runs", async () => {
    const { host, server } = await start();
    const running = failure(
      host.run("echo started; sleep 600", { onFirstOutput: () => server.cut(), what: "pull image" }),
    );
    const error = await running;
    expect(error.kind).toBe("connection-lost");
    expect(error.message).toMatch(/pull image failed: lost the SSH connection/);
    expect((await failure(host.run("true"))).kind).toBe("connection-lost");
  });

  test("fails if the channel closes without an exit code", async () => {
    const { host } = await start({ onExec: (_, accept) => (accept().close(), true) });
    expect((await failure(host.run("true"))).kind).toBe("connection-lost");
  });

  test("reports a connection that is lost before the command starts", async () => {
    const { host } = await start({ onExec: () => (setImmediate(() => local?.server.cut()), true) });
    expect((await failure(host.run("true", { deadlineMs: 4000 }))).kind).toBe("connection-lost");
  });

  test("stops the command when the caller aborts", async () => {
    const stop = new AbortController();
    const { host } = await start({}, stop.signal);
    const error = await failure(host.run("echo started; sleep 600", { onFirstOutput: () => stop.abort() }));
    expect(error.kind).toBe("aborted");
  });

  test("runs many commands at once over one connection", async () => {
    const { host } = await start();
    const outputs = await Promise.all([1, 2, 3, 4, 5].map((n) => host.run(`echo ${n}`)));
    expect(outputs.map((r) => r.stdout.trim())).toEqual(["1", "2", "3", "4", "5"]);
  });
});

test("BoundedText keeps exactly the last bytes", () => {
  const text = new BoundedText(10);
  for (const part of ["0123456789", "abc"]) text.add(Buffer.from(part));
  expect(text.toString()).toBe("[3 bytes truncated]\n3456789abc");
});

describe("check", () => {
  test("throws an error with the end of the command's output", async () => {
    const { host, server } = await start();
    const error = await failure(
      host.check("echo no such thing >&2; exit 4", { what: "look", fix: "Look elsewhere" }),
    );
    expect(error.message).toBe(
      `root@127.0.0.1:${server.port}: look failed: exit code 4: no such thing. Look elsewhere`,
    );
  });

  test("shows neither a secret command nor its output", async () => {
    const { host } = await start();
    const error = await failure(host.check("cat >&2; exit 1 # hunter2", { input: "hunter3", secret: true }));
    expect(`${error.message}${error.stack}`).not.toMatch(/hunter/);
  });
});

describe("sudo", () => {
  const sudo = '[ "$1" = -n ] && [ "$2" = -- ] && shift 2 && SUDO=yes exec "$@"';

  test("is used for users other than root, and passes input and quoting through", async () => {
    const { host, program } = await start({ user: "ubuntu" });
    program("sudo", sudo);
    const { stdout } = await host.run(`printf '%s %s %s' "$SUDO" "it's" "$(cat)"`, { input: "in" });
    expect(stdout).toBe("yes it's in");
  });

  test.each([
    ["isn't used for root", { user: "root" }, ""],
    ["is used for root on request", { user: "root", sudo: true }, "yes"],
    ["isn't used for other users if it is turned off", { user: "ubuntu", sudo: false }, ""],
  ])("%s", async (_title, o, expected) => {
    const { host, program } = await start(o);
    program("sudo", sudo);
    expect((await host.run('echo "$SUDO"')).stdout.trim()).toBe(expected);
  });

  test.each([
    "sudo: a password is required",
    "sudo: a terminal is required to read the password; either use the -S option to read from standard input",
    "ubuntu is not in the sudoers file.",
    "Sorry, user ubuntu is not allowed to execute '/usr/bin/env' as root on vm-1.",
    "sudo: sorry, you must have a tty to run sudo",
  ])("is reported if it refuses: %s", async (message) => {
    const { host, program, server } = await start({ user: "ubuntu" });
    program("sudo", `echo "${message}" >&2; exit 1`);
    const error = await failure(host.run("true"));
    expect(error.kind).toBe("sudo");
    expect(error.message).toMatch(
      `ubuntu@127.0.0.1:${server.port}: cannot become root: sudo -n: ${message}. Allow the user to run sudo without a password`,
    );
  });

  test("is reported if it isn't installed", async () => {
    const { host } = await start({ user: "ubuntu", env: { PATH: "/nonexistent" } });
    local?.program("sudo", "echo 'sh: 1: sudo: not found' >&2; exit 127");
    expect((await failure(host.run("true"))).kind).toBe("sudo");
  });
});

describe("forward", () => {
  test("reaches a port of the host", async () => {
    const { host } = await start();
    const tcp = createServer((socket) => socket.end("hello"));
    await new Promise<void>((resolve) => tcp.listen(0, "127.0.0.1", resolve));
    const channel = await host.forward("127.0.0.1", (tcp.address() as AddressInfo).port);
    const chunks: Buffer[] = [];
    for await (const chunk of channel) chunks.push(chunk as Buffer);
    expect(Buffer.concat(chunks).toString()).toBe("hello");
    await new Promise((resolve) => tcp.close(resolve));
  });

  test("says which port of which host does not answer", async () => {
    const { host, server } = await start();
    const error = await failure(host.forward("127.0.0.1", 1));
    expect(error.kind).toBe("unreachable");
    expect(error.message).toContain(
      `root@127.0.0.1:${server.port}: connect to 127.0.0.1:1 from the host failed`,
    );
  });

  test("fails if the connection is closed", async () => {
    const { host } = await start();
    host.close();
    expect((await failure(host.forward("127.0.0.1", 1))).message).toMatch(/Not connected|closed/);
  });
});
