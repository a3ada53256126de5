import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Host, HostError, type SshOptions } from "../../../lib/host";
import { CONFIG_DIR, HOST_CLI, HOST_CLI_LINK } from "../../../lib/cluster/paths";
import { ED25519, startServer, type TestServer, type TestServerOptions } from "./ssh-server";

/** These tests start real processes, which are slow on a busy machine. */
jest.setTimeout(60_000);

/** Paths of the system that are replaced by paths below `dir`. */
const SYSTEM_FILES = [
  "/etc/docker",
  "/etc/os-release",
  "/etc/systemd/system",
  "/sys/fs/selinux",
  "/sys/module",
  "/etc/ssl",
];

/** A host whose commands run here, with programs of our own first in its PATH and our fixed paths below `dir`. */
export interface LocalHost {
  readonly host: Host;
  readonly server: TestServer;
  /** Scratch directory, removed by `stop`. */
  readonly dir: string;
  /** Puts a sh script into the PATH as a program. */
  program(name: string, script: string): void;
  /** Writes the host's /etc/os-release. */
  system(osRelease: string): void;
  stop(): Promise<void>;
}

export async function localHost(
  o: Partial<SshOptions> &
    Pick<TestServerOptions, "env" | "onExec" | "shell"> & { programs?: Record<string, string> } = {},
  signal?: AbortSignal,
): Promise<LocalHost> {
  const dir = mkdtempSync(join(tmpdir(), "host-test-"));
  const bin = join(dir, "bin");
  mkdirSync(bin);
  const { env, onExec, shell, programs = {}, ...ssh } = o;
  const rewrite = (command: string): string =>
    [CONFIG_DIR, HOST_CLI, HOST_CLI_LINK, ...SYSTEM_FILES].reduce(
      (line, path) => line.replaceAll(path, `${dir}${path}`),
      command,
    );
  for (const folder of ["usr/local/bin", "usr/bin"]) mkdirSync(join(dir, folder), { recursive: true });
  const server = await startServer({
    rewrite,
    onExec,
    shell,
    env: { ...process.env, ...env, PATH: `${bin}:${process.env.PATH}`, DIR: dir, TMPDIR: dir },
  });
  const program = (name: string, script: string): void => {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  };
  for (const [name, script] of Object.entries(programs)) program(name, script);
  const login = { host: "127.0.0.1", port: server.port, user: "root", privateKey: ED25519.private };
  const host = await Host.connect({ ...login, timeoutSeconds: 10, ...ssh }, signal);
  return {
    host,
    server,
    dir,
    program,
    system: (osRelease) => {
      mkdirSync(join(dir, "etc"), { recursive: true });
      writeFileSync(join(dir, "etc/os-release"), osRelease);
    },
    stop: async () => {
      host.close();
      await server.stop();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/** The HostError with which a promise must fail. */
export async function failure(promise: Promise<unknown>): Promise<HostError> {
  const error = await promise.then(
    () => new Error("it did not fail"),
    (e: unknown) => e as Error,
  );
  if (!(error instanceof HostError)) throw error;
  return error;
}
