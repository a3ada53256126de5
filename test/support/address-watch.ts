import { readFileSync } from "node:fs";
import type { Vm } from "../../lab";
import { run } from "../../lab/run";

const EVERY_MS = 50;
const RESUME_MS = 1_000;
/** linux/if.h */
const IFF_NOARP = 0x80;

/** Checks several times a second which VMs have an address. It asks their kernels, so this also works if a VM is disconnected. A paused VM is not on the network, and gets a second after it resumes. */
export class AddressWatch {
  private stopping = false;
  private readonly seen: { readonly at: number; readonly holders: readonly string[] }[] = [];
  private readonly pausedAt = new Map<string, number>();
  private readonly loop: Promise<void>;

  private constructor(
    private readonly address: string,
    private readonly pids: ReadonlyMap<string, string>,
  ) {
    this.loop = this.watch();
  }

  static async start(address: string, vms: readonly Vm[]): Promise<AddressWatch> {
    const pids = vms.map(async ({ name, container }): Promise<[string, string]> => {
      return [name, await run("docker", ["inspect", "--format", "{{.State.Pid}}", container])];
    });
    return new AddressWatch(address, new Map(await Promise.all(pids)));
  }

  /** Longest time in which no VM had the address, times at which more than one had it, and each state that was seen. */
  async stop(): Promise<{ longestVacancyMs: number; doubles: string[]; holders: string[] }> {
    this.stopping = true;
    await this.loop;
    let [longestVacancyMs, lastAt] = [0, this.seen[0]!.at];
    for (const { at, holders } of this.seen) {
      longestVacancyMs = Math.max(longestVacancyMs, at - lastAt);
      if (holders.length > 0) lastAt = at;
    }
    const doubles = this.seen.filter(({ holders }) => holders.length > 1);
    return {
      longestVacancyMs,
      doubles: doubles.map(({ at, holders }) => `${holders.join()} at ${new Date(at).toISOString()}`),
      holders: [...new Set(this.seen.map(({ holders }) => holders.join()))],
    };
  }

  private async watch(): Promise<void> {
    while (!this.stopping) {
      const holders = [...this.pids].map((vm) => this.holds(vm));
      this.seen.push({ at: Date.now(), holders: holders.flat() });
      await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
    }
  }

  /** Starts no process: that would starve the VMs, and see them at different moments, so that a handover could look like a duplicate. */
  private holds([name, pid]: [string, string]): string[] {
    const flags = Number(readOf(pid, "root/sys/class/net/eth0/flags"));
    if (flags & IFF_NOARP) this.pausedAt.set(name, Date.now());
    if (Date.now() - (this.pausedAt.get(name) ?? 0) < RESUME_MS) return [];
    return readOf(pid, "net/fib_trie").includes(`|-- ${this.address}\n`) ? [name] : [];
  }
}

/** Empty if the VM is off. */
function readOf(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}
