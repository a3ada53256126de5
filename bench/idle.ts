/** CPU time and memory of idle daemons, with their child processes. Exits with 1 if a target is missed. It uses the tests' shared cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../lab";
import { onPeer } from "../test/support/peers";
import { sharedCluster } from "../test/support/shared-cluster";

const TARGET = { cpuPercent: 1.5, memoryMib: 100 };
/** A new daemon checks more often at first, and V8 still compiles its code. */
const SETTLE_MS = 120_000;
const MEASURE_MS = 60_000;

/** From the kernel and Docker, independent of the daemon's own metrics. */
async function usage(
  lab: Lab,
  vm: number,
): Promise<{ atMs: number; cpuMs: number; rssMib: number; anonMib: number }> {
  const script = "cd /proc/$(pgrep -f '^node /usr/local/bin/milvus-onprem daemon') && cat stat status";
  const text = await onPeer(lab, vm, script);
  // utime, stime, cutime and cstime, in ticks of 10 ms (proc(5)).
  const ticks = text
    .slice(text.indexOf(") ") + 2)
    .split(" ")
    .slice(11, 15)
    .map(Number);
  const mib = (name: string): number => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(text)![1]) / 1024;
  return {
    atMs: performance.now(),
    cpuMs: 10 * ticks.reduce((a, b) => a + b),
    rssMib: mib("VmRSS"),
    anonMib: mib("RssAnon"),
  };
}

async function main(): Promise<void> {
  const { lab } = await sharedCluster();
  const all = () => Promise.all(lab.vms.map(({ index }) => usage(lab, index)));
  await sleep(SETTLE_MS);
  const before = await all();
  await sleep(MEASURE_MS);
  for (const [i, { atMs, cpuMs, rssMib, anonMib }] of (await all()).entries()) {
    const percent = (100 * (cpuMs - before[i]!.cpuMs)) / (atMs - before[i]!.atMs);
    const stats = await onPeer(lab, i + 1, "docker stats --no-stream --format '{{.MemUsage}}' milvus-onprem");
    const mib = Number(/^([\d.]+)MiB/.exec(stats)![1]);
    const isMissed = percent > TARGET.cpuPercent || mib > TARGET.memoryMib;
    const memory = `${mib.toFixed(0)} MiB in docker stats (with page cache), ${anonMib.toFixed(0)} MiB anonymous, ${rssMib.toFixed(0)} MiB resident with Node's binary`;
    console.log(`peer-${i + 1}: ${percent.toFixed(1)} % of a core, ${memory}${isMissed ? ": MISSED" : ""}`);
    if (isMissed) process.exitCode = 1;
  }
}

void main();
