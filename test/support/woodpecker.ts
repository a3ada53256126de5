/** Runs lab/woodpecker on the peers of a cluster. Its events are kept on the host, so they outlast a VM. */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import { MilvusVersion } from "../../constructs";
import { Lab, type Vm } from "../../lab";
import { docker } from "../../lab/run";
import { buildWoodpecker } from "../../lab/woodpecker/build";
import { MILVUS_CA, RENDER_DIR } from "../../lib/cluster/paths";
import { MILVUS_YAML } from "../../lib/render/milvus-yaml";
import { dataCentre } from "../../tools/data-centre";
import { Deployment } from "./deployment";
import { untilHealthy } from "./peers";

const PROGRAM = "/usr/local/bin/woodpecker";

/** A new cluster with queue Woodpecker, and the program on each VM. Milvus is the stand-in. */
export async function woodpeckerCluster(name: string): Promise<Lab> {
  const program = await buildWoodpecker();
  await Lab.remove(name); // from an interrupted run
  const centre = await dataCentre({ name, milvus: ["2.6.27"] });
  const { lab } = centre;
  const deployment = Deployment.create(name, centre);
  await deployment.synth({ cluster: { version: MilvusVersion.V2_6 }, pulsarVm: null });
  await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
  await Promise.all(lab.vms.map((vm) => docker("cp", program, `${vm.container}:${PROGRAM}`)));
  await untilHealthy(lab, lab.vm(1));
  // Uses up log ID 1, whose folder in MinIO has the stand-in's objects.
  await new Woodpecker(lab.vm(1), "create", ["reserved"]).finished(60_000);
  return lab;
}

interface Entry {
  readonly segment: number;
  readonly entry: number;
  readonly key: string;
}

interface Events {
  opened: { ms: number };
  read: Entry;
  recovered: object;
  acknowledged: Entry & { ms: number };
  segment: { segment: number; isCompacted: boolean; etcdBytes: number; objects: number };
  listed: { segments: number; ms: number };
}

/** `at`: when the host received it. */
export type Event<K extends keyof Events> = Events[K] & { event: K; log: string; at: number };

/** The program's flags. */
export interface Flags {
  readonly verify?: boolean;
  readonly count?: number;
  /** Overrides the rendered `woodpecker` section. */
  readonly set?: object;
}

export class Woodpecker {
  private readonly events: Event<keyof Events>[] = [];
  private readonly child: ChildProcessWithoutNullStreams;
  private stderr = "";
  private exitCode: number | undefined;

  constructor(
    private readonly vm: Vm,
    command: "create" | "append" | "usage" | "list",
    readonly logs: readonly string[],
    { set = {}, ...flags }: Flags = {},
  ) {
    const all = {
      ...flags,
      config: `${RENDER_DIR}/${MILVUS_YAML}`,
      set: JSON.stringify({ woodpecker: set }),
    };
    const args = [...Object.entries(all).map(([name, value]) => `-${name}=${value}`), command, ...logs];
    // Milvus' containers have this CA as their trust store.
    const exec = ["exec", "--interactive", `--env=SSL_CERT_FILE=${MILVUS_CA}`, vm.container, PROGRAM];
    this.child = spawn("docker", [...exec, ...args]);
    createInterface(this.child.stdout).on("line", (line) =>
      this.events.push({ ...(JSON.parse(line) as Event<keyof Events>), at: Date.now() }),
    );
    this.child.stderr.on("data", (chunk: Buffer) => (this.stderr += chunk.toString()));
    this.child.on("close", (code) => (this.exitCode = code ?? 1));
  }

  all<K extends keyof Events>(kind: K): Event<K>[] {
    return this.events.filter(({ event }) => event === kind) as Event<K>[];
  }

  /** Waits until the program has taken over all its logs. */
  recovered(withinMs: number): Promise<this> {
    return this.until("recover all logs", withinMs, () => this.all("recovered").length === this.logs.length);
  }

  /** Waits until each log has acknowledged this many more appends. */
  appended(count: number, withinMs: number): Promise<this> {
    const before = this.all("acknowledged").length;
    const isDone = (name: string): boolean =>
      this.all("acknowledged").filter(({ log }, i) => i >= before && log === name).length >= count;
    return this.until(`append ${count} times to each log`, withinMs, () => this.logs.every(isDone));
  }

  finished(withinMs: number): Promise<this> {
    return this.until("finish", withinMs, () => this.exitCode === 0);
  }

  /** Ends the program as a crash would: its segments stay open. */
  stop(): Promise<this> {
    this.child.stdin.end();
    return this.until("exit", 30_000, () => this.exitCode !== undefined);
  }

  private async until(what: string, withinMs: number, isDone: () => boolean): Promise<this> {
    const deadline = Date.now() + withinMs;
    while (!isDone()) {
      if (this.exitCode !== undefined) throw this.failure(what, `it exited with ${this.exitCode}`);
      if (Date.now() > deadline) throw this.failure(what, `timed out after ${withinMs / 1000} s`);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    return this;
  }

  private failure(what: string, why: string): Error {
    const last = this.logs.map((name) =>
      JSON.stringify(this.events.filter(({ log }) => log === name).at(-1) ?? name),
    );
    const details = `Last events at ${Date.now()}:\n${last.join("\n")}\nIts log:\n${this.stderr.slice(-4_000)}`;
    return new Error(`Woodpecker on ${this.vm.name} failed to ${what}: ${why}. ${details}`);
  }
}

export const logNames = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}-${i + 1}`);

export const withMaxBlocks = (maxBlocks: number): object => ({
  client: { segmentRollingPolicy: { maxBlocks } },
});

/** Uploads a block for each append at once, not every 200 ms. As on a busy channel, an upload is then almost always in progress. */
export const BUSY = { logstore: { segmentSyncPolicy: { maxInterval: "1ms" } } };
