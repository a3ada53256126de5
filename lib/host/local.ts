import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { posix } from "node:path";
import { decodeText } from "../util/user-text";
import { messageOf } from "../util/wait";
import { collectOutput, DeadlineExceeded, sendInput } from "./command-io";
import { DEFAULT_DEADLINE_MS, Machine, nameOf, quote, type RunOptions, type RunResult } from "./machine";

interface LocalOptions {
  /** Program, and arguments, that run another program on the host. @default - nsenter into the namespaces of process 1 */
  readonly enter?: readonly string[];
  /** How errors name it. @default "this VM" */
  readonly name?: string;
  /** Directory that relative paths start from. @default "/" */
  readonly cwd?: string;
}

/** Enters the mounts, host name, network and IPC of the host's first process, from a container that sees the host's processes. */
const ENTER_HOST = ["nsenter", "-t", "1", "-m", "-u", "-n", "-i", "--"];
/** The container's own PATH may lack folders of the host. */
const HOST_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** The VM on which this program runs in a container: hostWrapper starts it that way. */
export class LocalHost extends Machine {
  readonly target: string;

  constructor(private readonly options: LocalOptions = {}) {
    super();
    this.target = options.name ?? "this VM";
  }

  async run(script: string, o: RunOptions = {}): Promise<RunResult> {
    const what = nameOf(script, o);
    const deadlineMs = o.deadlineMs ?? DEFAULT_DEADLINE_MS;
    const shell = ["env", "LC_ALL=C", `PATH=${HOST_PATH}`, "sh", "-c", script];
    const [program = "", ...args] = [...(this.options.enter ?? ENTER_HOST), ...shell];
    try {
      return await ended(spawn(program, args, { stdio: "pipe" }), o, deadlineMs);
    } catch (error) {
      if (error instanceof DeadlineExceeded) throw this.late(what, deadlineMs, error);
      const fix = "Run it through the milvus-onprem command that `wrapper` prints";
      throw this.failed("command", what, messageOf(error), fix, error);
    }
  }

  /** Text of a user's file on the host. */
  async readFile(path: string): Promise<string> {
    const absolute = posix.resolve(this.options.cwd ?? "/", path);
    const fix = "Give a file on this VM that root can read";
    const { stdout } = await this.check(`base64 -- ${quote(absolute)}`, { what: `read ${absolute}`, fix });
    return decodeText(Buffer.from(stdout, "base64"), absolute);
  }
}

function ended(child: ChildProcessWithoutNullStreams, o: RunOptions, deadlineMs: number): Promise<RunResult> {
  const output = collectOutput(child.stdout, child.stderr, o);
  child.stdin.on("error", () => undefined); // the command may end before it has read everything
  return new Promise<RunResult>((resolve, reject) => {
    const stop = (error: Error): void => {
      reject(error);
      child.kill("SIGKILL");
    };
    const timer = setTimeout(() => stop(new DeadlineExceeded()), deadlineMs);
    child.once("close", (code) => {
      clearTimeout(timer);
      resolve({ code: code ?? -1, ...output() });
    });
    child.once("error", (error) => {
      clearTimeout(timer);
      reject(error);
    });
    sendInput(child.stdin, o.input, stop);
  });
}
