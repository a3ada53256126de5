/** Debian's Prometheus and Alertmanager, on loopback ports. */
import { type ChildProcess, spawn } from "node:child_process";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { debianProgram } from "./debian-program";
import { eventually } from "./eventually";
import { freePort } from "./free-port";

export interface Target {
  readonly labels: Record<string, string>;
  readonly health: string;
  readonly lastError: string;
}

export interface ManagedAlert {
  readonly labels: Record<string, string>;
  readonly annotations: Record<string, string>;
}

export class Monitoring {
  private readonly processes: ChildProcess[] = [];
  private prometheus = "";
  private alertmanager = "";

  /** `dir` has the files of `monitoring export`. */
  constructor(private readonly dir: string) {}

  async start(): Promise<void> {
    const { dir } = this;
    const receiver = "route: { receiver: none }\nreceivers: [{ name: none }]\n";
    const alone = [`--storage.path=${dir}/alerts`, "--cluster.listen-address="];
    this.alertmanager = await this.serve("prometheus-alertmanager", receiver, alone);
    const config = [
      readFileSync(join(dir, "scrape.yml"), "utf8"),
      `rule_files: [${dir}/rules.yml]`,
      `alerting: { alertmanagers: [{ static_configs: [{ targets: ["${this.alertmanager}"] }] }] }`,
    ];
    this.prometheus = await this.serve("prometheus", config.join("\n"), [`--storage.tsdb.path=${dir}/tsdb`]);
  }

  stop(): void {
    for (const child of this.processes) child.kill("SIGKILL");
  }

  async targets(): Promise<Target[]> {
    return (await this.api<{ activeTargets: Target[] }>("targets")).activeTargets;
  }

  /** The value of each series. */
  async query(query: string): Promise<number[]> {
    const { result } = await this.api<{ result: { value: [number, string] }[] }>(
      `query?${new URLSearchParams({ query })}`,
    );
    return result.map(({ value }) => Number(value[1]));
  }

  /** Those that are firing in Alertmanager. */
  async alerts(): Promise<ManagedAlert[]> {
    return (await get(`${this.alertmanager}/api/v2/alerts`)).json() as Promise<ManagedAlert[]>;
  }

  private async api<T>(path: string): Promise<T> {
    return ((await (await get(`${this.prometheus}/api/v1/${path}`)).json()) as { data: T }).data;
  }

  private async serve(program: string, config: string, args: readonly string[]): Promise<string> {
    const [address, file] = [`127.0.0.1:${await freePort()}`, join(this.dir, program)];
    writeFileSync(`${file}.yml`, config);
    const log = openSync(`${file}.log`, "w");
    const all = [`--config.file=${file}.yml`, `--web.listen-address=${address}`, ...args];
    // Debian's builds read their templates from /usr/share. The mount is private to this process.
    const script = 'mount --bind "$(dirname "$0")/../share" /usr/share && exec "$0" "$@"';
    const command = ["--mount", "sh", "-c", script, debianProgram(program), ...all];
    this.processes.push(spawn("unshare", command, { stdio: ["ignore", log, log] }));
    await eventually(`${program} is ready`, 30_000, async () => (await get(`${address}/-/ready`)).ok).catch(
      () => {
        throw new Error(`${program} didn't start:\n${readFileSync(`${file}.log`, "utf8")}`);
      },
    );
    return address;
  }
}

async function get(url: string): Promise<Response> {
  const response = await fetch(`http://${url}`, { signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}
