import { fork, type ChildProcess } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import type { ToWorker } from "./messages";

export interface ProcessOptions {
  /** Path of `milvus-onprem`. */
  readonly program: string;
  /** The process is killed above this resident size. Half of it is the limit of its heap. @default 512 */
  readonly memoryMib?: number;
  /** Called with each sample of the peak resident size. */
  readonly onMemory?: (mib: number) => void;
}

const SAMPLE_MS = 200;
const STDERR_CHARS = 16_384;

/** A worker process with a memory limit. */
export class WorkerProcess {
  readonly child: ChildProcess;
  /** Resolves with the reason once the process has ended, and all its messages have arrived. */
  readonly ended: Promise<string>;
  private readonly memoryMib: number;
  private stderr = "";
  private isOverLimit = false;

  constructor({ program, memoryMib = 512, onMemory }: ProcessOptions) {
    this.memoryMib = memoryMib;
    const NODE_OPTIONS = `--max-old-space-size=${Math.floor(memoryMib / 2)} --max-semi-space-size=4`;
    const child = (this.child = fork(program, ["daemon", "--worker"], {
      env: { ...process.env, NODE_OPTIONS },
      execArgv: [],
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    }));
    child.stderr?.on("data", (chunk) => (this.stderr = `${this.stderr}${chunk}`.slice(-STDERR_CHARS)));
    // If the VM runs out of memory, the kernel kills this process before etcd or Milvus.
    void writeFile(`/proc/${child.pid}/oom_score_adj`, "1000").catch(() => undefined);
    const sampling = setInterval(() => void this.limitMemory(onMemory), SAMPLE_MS);
    this.ended = new Promise<string>((resolve) => {
      child.on("error", (error) => resolve(`could not be started: ${error.message}`));
      child.once("close", (code, signal) => resolve(this.reason(code, signal)));
    }).finally(() => clearInterval(sampling));
  }

  /** If the process has died, `ended` reports that. */
  send(message: ToWorker): void {
    this.child.send(message, () => undefined);
  }

  /** The heap limit doesn't cover buffers, and the daemon's container can't create a cgroup. */
  private async limitMemory(onMemory: ProcessOptions["onMemory"]): Promise<void> {
    const status = await readFile(`/proc/${this.child.pid}/status`, "utf8").catch(() => "");
    const mib = Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1] ?? 0) / 1024;
    onMemory?.(mib);
    if (mib <= this.memoryMib) return;
    this.isOverLimit = true;
    this.child.kill("SIGKILL");
  }

  private reason(code: number | null, signal: string | null): string {
    if (this.isOverLimit || this.stderr.includes("heap out of memory"))
      return `ran out of memory (limit ${this.memoryMib} MiB)`;
    if (signal)
      return `was killed by ${signal}${signal === "SIGKILL" ? ", possibly by the OOM killer (see dmesg)" : ""}`;
    const error = /^\w*error\b.{0,300}/im.exec(this.stderr)?.[0];
    return `exited with code ${code}${error ? `: ${error}` : ""}`;
  }
}
