import { readFile } from "node:fs/promises";
import * as os from "node:os";
import type { HostReply } from "../../api/observability";
import type { Memory } from "../../api/wire";
import type { Docker } from "../../docker/interface";
import { messageOf, within } from "../../util/wait";

const FACT_MS = 3_000;

/** Of the whole VM. */
export function hostMemory(): Memory {
  return { totalBytes: os.totalmem(), availableBytes: os.freemem() };
}

/** Never throws, and has no environment variables or command lines, which may contain secrets. */
export async function hostFacts(docker: Pick<Docker, "info" | "compose">): Promise<HostReply> {
  const fact = (work: Promise<unknown>): Promise<unknown> =>
    within(FACT_MS, "a fact about the host", work).catch((error: unknown) => ({ error: messageOf(error) }));
  const pressure = (name: string): Promise<unknown> => fact(readFile(`/proc/pressure/${name}`, "utf8"));
  const [engine, containers, cpu, memory, io] = await Promise.all([
    fact(docker.info()),
    fact(docker.compose.containers()),
    ...["cpu", "memory", "io"].map(pressure),
  ]);
  return {
    clock: new Date().toISOString(),
    kernel: os.release(),
    arch: os.machine(),
    uptimeSeconds: Math.round(os.uptime()),
    cpus: { count: os.cpus().length, model: os.cpus()[0]?.model, loadAverage: os.loadavg() },
    memory: hostMemory(),
    pressure: { cpu, memory, io },
    interfaces: os.networkInterfaces(),
    engine,
    containers,
  };
}
