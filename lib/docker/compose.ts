import { spawn } from "node:child_process";
import { join } from "node:path";
import type { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { DEFAULT_GRACE_SECONDS, DRAINED_SERVICES } from "../cluster/drain";
import { DAEMON_CONTAINER } from "../cluster/paths";
import { FINGERPRINT_LABEL } from "../render";
import { NotFound } from "../util/errors";
import { hasStatus } from "./client";
import { checkOf, containersWith, isHalfMade, labelsOf, SERVICE_LABEL } from "./components";
import type { Compose, ContainerState, LogOptions } from "./interface";
import { containerLogs } from "./logs";

const UP_DEADLINE_MS = 180_000;
/** For the longest grace period without a drain, and a start. */
const RECREATE_DEADLINE_MS = 180_000;
/** Longer than the longest grace period without a drain: all services stop at the same time. */
const DOWN_DEADLINE_MS = 240_000;

/** `docker compose` runs as a child process. Secrets are in the rendered files, never among the arguments. */
export class DockerCompose implements Compose {
  constructor(
    private readonly docker: Dockerode,
    private readonly project: string,
    private readonly renderDir: string,
    private readonly clientDir: string | undefined,
  ) {}

  async containers(): Promise<ContainerState[]> {
    const found = await containersWith(this.docker, labelsOf(this.project));
    return found.map((c) => ({
      service: c.Labels[SERVICE_LABEL] ?? c.Names[0] ?? c.Id,
      image: c.Image,
      imageId: c.ImageID,
      fingerprint: c.Labels[FINGERPRINT_LABEL],
      createdSeconds: c.Created,
      health: healthOf(c),
      status: c.Status,
    }));
  }

  async up(signal: AbortSignal): Promise<void> {
    await this.removeHalfMade();
    return this.run(["up", "-d", "--remove-orphans", "--quiet-pull"], UP_DEADLINE_MS, signal);
  }

  async recreate(services: readonly string[], signal: AbortSignal, drainMs = 0): Promise<void> {
    await this.removeHalfMade();
    const args = ["up", "-d", "--no-deps", "--force-recreate", "--quiet-pull", ...services];
    return this.run(args, RECREATE_DEADLINE_MS + drainMs, signal);
  }

  async down(graceSeconds?: number): Promise<void> {
    const grace = graceSeconds === undefined ? [] : ["--timeout", String(graceSeconds)];
    const endDrains = setTimeout(() => void this.killDrained(), DEFAULT_GRACE_SECONDS * 1_000);
    // No data is lost with the volumes: it is in directories of the VM, and the volumes are empty ones that images declare.
    const down = this.compose(["down", "--remove-orphans", "--volumes", ...grace], DOWN_DEADLINE_MS);
    await down.finally(() => clearTimeout(endDrains));
  }

  logs(service: string, o: LogOptions): Promise<Readable> {
    const name = service === "daemon" ? DAEMON_CONTAINER : `${this.project}-${service}`;
    return containerLogs(this.docker, name, o).catch((error: unknown) => {
      if (!hasStatus(error, 404)) throw error;
      throw new NotFound(`there is no "${service}" on this peer: GET /status names what runs where`);
    });
  }

  private run(args: readonly string[], deadlineMs: number, signal: AbortSignal): Promise<void> {
    return this.compose(["-f", join(this.renderDir, "docker-compose.yml"), ...args], deadlineMs, signal);
  }

  /** In a teardown, no node is left to take over. Errors are ignored: most mean that the container is gone, and the deadline reports the rest. */
  private async killDrained(): Promise<void> {
    const containers = DRAINED_SERVICES.map((name) => this.docker.getContainer(`${this.project}-${name}`));
    await Promise.allSettled(containers.map((container) => container.kill()));
  }

  /** Compose would fail: it would rename such a container and remove the one that has the name at the same time. */
  private async removeHalfMade(): Promise<void> {
    const filters = { label: labelsOf(this.project), status: ["created"] };
    const made = await this.docker.listContainers({ all: true, filters });
    await Promise.all(
      made.filter(isHalfMade).map(({ Id }) => this.docker.getContainer(Id).remove({ v: true })),
    );
  }

  private compose(args: readonly string[], deadlineMs: number, signal?: AbortSignal): Promise<void> {
    const client = this.clientDir === undefined ? [] : ["--config", this.clientDir];
    const own = [...client, "compose", "-p", this.project, "--progress", "plain"];
    const child = spawn("docker", [...own, ...args], {
      // Without a file of its own, compose would look for one from the working directory upwards.
      cwd: "/",
      stdio: ["ignore", "ignore", "pipe"],
      timeout: deadlineMs,
      signal,
    });
    let output = "";
    child.stderr.on("data", (chunk: Buffer) => (output = (output + chunk.toString("utf8")).slice(-4_000)));
    const what = `docker compose ${args.find((a) => a === "up" || a === "down")}`;
    return new Promise((resolve, reject) => {
      let failure: Error | undefined;
      child.on("error", (error) => (failure = error));
      // Also when it is cancelled: the next run must not start before this one has ended.
      child.on("close", (code) => {
        if (failure) return reject(new Error(`${what} could not run: ${failure.message}`));
        if (code === 0) return resolve();
        const why = code === null ? `not finished after ${deadlineMs / 1000} s` : `exit code ${code}`;
        reject(new Error(`${what} failed (${why}): ${output.trim().split("\n").slice(-5).join("; ")}`));
      });
    });
  }
}

function healthOf({ State, Status }: Dockerode.ContainerInfo): ContainerState["health"] {
  const check = checkOf(Status);
  if (State === "restarting" || check === "unhealthy") return "unhealthy";
  if (State !== "running") return "stopped";
  return check === "starting" ? "starting" : "healthy";
}
