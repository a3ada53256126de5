import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type DockerModem from "docker-modem";
import Dockerode from "dockerode";
import { retry } from "../util/retry";
import { within } from "../util/wait";

const SOCKET = "/var/run/docker.sock";
/** For the engine to answer, or to begin a stream. */
const ANSWER_MS = 60_000;
const RETRY_MS = 500;
/** How often in a row, and at which interval, the socket must be found deleted. */
const CHECKS = 3;
const CHECK_MS = 5_000;
/** Errors of an engine that is being restarted, or that isn't there yet. */
const RESTARTING = ["ECONNREFUSED", "ECONNRESET", "ENOENT", "EPIPE"];

/** Calls that take longer, by method and path. */
const TIMEOUTS: readonly (readonly [RegExp, number])[] = [
  // Longer than the longest stop grace period that is rendered.
  [/^POST \/containers\/[^/]+\/(stop|restart)/, 240_000],
  // Some hundred gigabytes are deleted, or counted.
  [/^(DELETE |GET \/images\/json)/, 600_000],
  // Their callers have deadlines of their own.
  [/^POST \/(images\/(create|load)|containers\/[^/]+\/wait)|^GET \/images\/.+\/get/, Infinity],
];

/** Every call has a deadline. Read requests are repeated while the engine restarts. */
export function dockerClient(socketPath = SOCKET, answerMs = ANSWER_MS): Dockerode {
  const docker = new Dockerode({ socketPath });
  const modem = docker.modem as DockerModem;
  const dial = modem.dial.bind(modem);
  modem.dial = (options, callback) => {
    const call = `${options.method} ${options.path}`;
    const ms = TIMEOUTS.find(([pattern]) => pattern.test(call))?.[1] ?? answerMs;
    answered(dial, options, ms).then(
      (result) => callback?.(null, result),
      (error: Error) => callback?.(error, null),
    );
  };
  return docker;
}

type Dial = DockerModem["dial"];
type Result = Parameters<DockerModem.RequestCallback>[1];

/** Waits for the answer, or for the beginning of a stream. */
function answered(dial: Dial, options: DockerModem.DialOptions, ms: number): Promise<Result> {
  if (ms === Infinity) return again(dial, options);
  const late = new AbortController();
  const given = options.abortSignal;
  const abortSignal = given ? AbortSignal.any([given, late.signal]) : late.signal;
  const what = `Docker's response to ${options.method} ${options.path.split("?")[0]}`;
  return within(ms, what, again(dial, { ...options, abortSignal }), () => late.abort());
}

/** Repeats only read requests. The caller must check whether a restarted engine has carried out a command. */
function again(dial: Dial, options: DockerModem.DialOptions): Promise<Result> {
  const isRead = options.method === "GET" && !options.isStream;
  const when = (error: unknown): boolean =>
    isRead &&
    !options.abortSignal?.aborted &&
    RESTARTING.includes((error as NodeJS.ErrnoException).code ?? "");
  return retry(() => promisify(dial)({ ...options }), { maxMs: RETRY_MS, when });
}

/** Whether the engine answered with one of these HTTP statuses. */
export function hasStatus(error: unknown, ...statuses: readonly number[]): boolean {
  return statuses.includes((error as { statusCode?: number }).statusCode ?? 0);
}

/**
 * Resolves once the engine has replaced the socket that is mounted into this container. With live-restore, this daemon keeps running
 * while Docker restarts, and gets the new socket only when its own container restarts.
 */
export async function socketLost(readMounts = mounts, everyMs = CHECK_MS): Promise<string> {
  for (let lost = 0; lost < CHECKS;) {
    await sleep(everyMs);
    lost = isLost(await readMounts()) ? lost + 1 : 0;
  }
  return "Docker was restarted and has a new socket";
}

/** The kernel marks a mounted file that was deleted (linux fs/d_path.c, dentry_path). */
export function isLost(mountinfo: string): boolean {
  const fields = mountinfo.split("\n").map((line) => line.split(" "));
  return fields.some(
    ([, , , root = "", at = ""]) => at.endsWith("/docker.sock") && root.endsWith("//deleted"),
  );
}

function mounts(): Promise<string> {
  return readFile("/proc/self/mountinfo", "utf8").catch(() => "");
}
