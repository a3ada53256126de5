import { finished } from "node:stream/promises";
import type Dockerode from "dockerode";
import { hasStatus } from "./client";
import type { Component, ComponentEvent, Components, EventsOptions, Phase } from "./interface";

export const SERVICE_LABEL = "com.docker.compose.service";
/** A health check may print a page; an alert is a line. */
const DETAIL_LIMIT = 160;
const ACTIONS = ["start", "die", "kill", "stop", "health_status"];
/**
 * While compose recreates a container, the name of the new one begins with the id of the old one (docker/compose v2.40.3
 * pkg/compose/convergence.go).
 */
const PROVISIONAL = /^\/[0-9a-f]{12}_/;

const EXEC_MS = 10_000;

async function succeedsIn(container: Dockerode.Container, script: string): Promise<boolean> {
  try {
    const exec = await container.exec({ Cmd: ["sh", "-c", script], AttachStdout: true, AttachStderr: true });
    await finished((await exec.start({})).resume(), { signal: AbortSignal.timeout(EXEC_MS) });
    return (await exec.inspect()).ExitCode === 0;
  } catch {
    return false;
  }
}

export class DockerComponents implements Components {
  private readonly labels: string[];

  constructor(
    private readonly docker: Dockerode,
    project: string,
  ) {
    this.labels = labelsOf(project);
  }

  async list(): Promise<Component[]> {
    const found = await containersWith(this.docker, this.labels);
    return Promise.all(found.map((c) => this.component(c)));
  }

  async restart(service: string, graceSeconds?: number): Promise<void> {
    await (await this.container(service)).restart(grace(graceSeconds));
  }

  async forceRestart(service: string): Promise<void> {
    await (await this.container(service)).restart({ t: 0 });
  }

  async start(service: string): Promise<void> {
    const container = await this.container(service);
    await unlessAlreadySo(container.start());
  }

  async stop(service: string, graceSeconds?: number): Promise<void> {
    const container = await this.container(service);
    await unlessAlreadySo(container.stop(grace(graceSeconds)));
  }

  async remove(service: string, graceSeconds?: number): Promise<void> {
    const label = [...this.labels, `${SERVICE_LABEL}=${service}`];
    for (const { Id } of await this.docker.listContainers({ all: true, filters: { label } })) {
      const container = this.docker.getContainer(Id);
      await unlessAlreadySo(container.stop(grace(graceSeconds)));
      await container.remove({ v: true });
    }
  }

  /**
   * If a container has no stop signal, as with Silo's image, Docker takes any signal for one, and doesn't restart the container after its next
   * crash (moby 29.7.2 daemon/kill.go, ExitOnNext). So a signal to reload comes from inside, unless the image has no shell.
   */
  async signal(service: string, signal: NodeJS.Signals): Promise<void> {
    const container = await this.container(service);
    if (signal === "SIGHUP" && (await succeedsIn(container, "kill -s HUP 1"))) return;
    await container.kill({ signal });
  }

  async cpuNs(service: string): Promise<number | undefined> {
    const stats = await (await this.container(service)).stats({ stream: false, "one-shot": true });
    // 0 for a container that doesn't run, and on a host without CPU accounting.
    return stats.cpu_stats?.cpu_usage?.total_usage || undefined;
  }

  async events({ sinceSeconds, signal, onEvent }: EventsOptions): Promise<void> {
    const filters: Dockerode.GetEventsOptions["filters"] = {
      type: ["container"],
      label: this.labels,
      event: ACTIONS,
    };
    // The client's types do not know the signal.
    const options = { since: sinceSeconds, filters, abortSignal: signal };
    const stream = await this.docker.getEvents(options);
    stream.setEncoding("utf8");
    let rest = "";
    try {
      for await (const chunk of stream) {
        const lines = (rest + String(chunk)).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) report(line, onEvent);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Inspects only what isn't healthy: one inspection costs the engine as much as the whole list. */
  private async component(c: Dockerode.ContainerInfo): Promise<Component> {
    const base = { service: c.Labels[SERVICE_LABEL] ?? c.Id, phase: c.State as Phase, health: healthOf(c) };
    if (base.phase === "running" && base.health !== "unhealthy") return base;
    try {
      const { State } = await this.docker.getContainer(c.Id).inspect();
      const output = State.Error || (base.phase === "running" ? lastCheck(State.Health) : c.Status);
      const detail = output && output.replace(/\s+/g, " ").trim().slice(0, DETAIL_LIMIT);
      return { ...base, startFailed: State.Error !== "", detail };
    } catch (error) {
      if (!hasStatus(error, 404)) throw error;
      return { ...base, phase: "removing" };
    }
  }

  private async container(service: string): Promise<Dockerode.Container> {
    const label = [...this.labels, `${SERVICE_LABEL}=${service}`];
    const [found] = await containersWith(this.docker, label);
    if (!found) throw new Error(`${service} has no container any more`);
    return this.docker.getContainer(found.Id);
  }
}

interface EngineEvent {
  readonly Action: string;
  readonly Actor: { readonly Attributes: Readonly<Record<string, string>> };
  readonly timeNano: number;
}

function report(line: string, onEvent: EventsOptions["onEvent"]): void {
  const { Action, Actor, timeNano } = JSON.parse(line) as EngineEvent;
  const { exitCode } = Actor.Attributes;
  const service = Actor.Attributes[SERVICE_LABEL] ?? "";
  const action = Action.startsWith("health_status") ? "health" : (Action as ComponentEvent["action"]);
  const code = exitCode === undefined ? {} : { exitCode: Number(exitCode) };
  onEvent({ service, action, ...code }, timeNano / 1e9);
}

function healthOf({ State, Status }: Dockerode.ContainerInfo): Component["health"] {
  return State === "running" ? checkOf(Status) : "none";
}

function lastCheck(health: { Log?: readonly { Output: string }[] } | undefined): string | undefined {
  return health?.Log?.at(-1)?.Output;
}

function grace(seconds: number | undefined): { t?: number } {
  return seconds === undefined ? {} : { t: seconds };
}

/** 304: it already runs, or has already stopped. */
async function unlessAlreadySo(done: Promise<unknown>): Promise<void> {
  await done.catch((error: unknown) => {
    if (!hasStatus(error, 304)) throw error;
  });
}

/** The list of containers has the result of the health check only in a text, e.g. "Up 3 minutes (health: starting)". */
export function checkOf(status: string): Component["health"] {
  const [, health] = /\((?:health: )?(healthy|unhealthy|starting)\)/.exec(status) ?? [];
  return (health as Component["health"] | undefined) ?? "none";
}

/** Labels of a project's components, without the containers of `compose run`. */
export function labelsOf(project: string): string[] {
  return [`com.docker.compose.project=${project}`, "com.docker.compose.oneoff=False"];
}

/** Whether compose was interrupted while this container was to replace another one. */
export function isHalfMade({ Names }: Pick<Dockerode.ContainerInfo, "Names">): boolean {
  return Names.length > 0 && Names.every((name) => PROVISIONAL.test(name));
}

/** Containers with these labels, running or not, without those that are half made. */
export async function containersWith(docker: Dockerode, label: string[]): Promise<Dockerode.ContainerInfo[]> {
  const found = await docker.listContainers({ all: true, filters: { label } });
  return found.filter((c) => !isHalfMade(c));
}
