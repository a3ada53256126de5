import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { parse } from "yaml";
import { COMPOSE_FILE, FINGERPRINT_LABEL } from "../render";
import type {
  Component,
  ComponentEvent,
  Components,
  Compose,
  ContainerState,
  Docker,
  EventsOptions,
  ImageOnHost,
  Images,
  JobContainers,
  OneOff,
  OneOffResult,
} from "./interface";

type Made = Pick<ContainerState, "service" | "image" | "fingerprint">;

/** Docker in memory. Compose starts what the rendered file says, and everything is healthy unless a test changes that. */
export class FakeDocker implements Docker {
  containers: ContainerState[] = [];
  /** Containers made from these are unhealthy. */
  readonly unhealthyImages = new Set<string>();
  /** Seconds that removed containers had to stop, by service or "all". Undefined means their own grace period. */
  readonly graces = new Map<string, number | undefined>();
  readonly images: FakeImages;
  onRecreate: (service: string) => void = () => undefined;

  constructor(
    private readonly renderDir: string,
    /** What was done here, in order. */
    private readonly events: string[] = [],
  ) {
    this.images = new FakeImages(events);
  }

  readonly info: Docker["info"] = async () => ({ ServerVersion: "fake" });

  readonly compose: Compose = {
    containers: async () => this.containers,
    up: async () => {
      this.events.push("up");
      this.containers = (await this.rendered()).map((made) => this.started(made));
    },
    recreate: async (services) => {
      this.events.push(`recreate ${services.join(" ")}`);
      const made = (await this.rendered()).filter(({ service }) => services.includes(service));
      const others = this.containers.filter(({ service }) => !services.includes(service));
      this.containers = [...others, ...made.map((m) => this.started(m))];
      for (const service of services) this.onRecreate(service);
    },
    down: async (seconds) => {
      this.events.push("down");
      this.graces.set("all", seconds);
      this.containers = [];
    },
    logs: async () => Readable.from(["one\n"]),
  };

  readonly components: Components = {
    list: async () => [],
    cpuNs: async () => undefined,
    events: ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", () => resolve())),
    forceRestart: async (service) => void this.events.push(`kill ${service}`),
    start: async (service) => void this.events.push(`start ${service}`),
    signal: async (service, signal) => void this.events.push(`${signal} ${service}`),
    remove: async (service, seconds) => {
      this.events.push(`remove ${service}`);
      this.graces.set(service, seconds);
      this.containers = this.containers.filter((c) => c.service !== service);
    },
    stop: async (service) => {
      this.events.push(`stop ${service}`);
      this.change(service, { health: "stopped", status: "Exited (0) 1 second ago" });
    },
    restart: async (service) => {
      this.events.push(`restart ${service}`);
      this.change(service, { health: "starting" });
    },
  };

  jobContainers: JobContainers = {
    run: () => Promise.reject(new Error("no job containers here")),
    removeLeftovers: async () => 0,
  };

  /** Answers as etcdutl does for a good snapshot. */
  async run({ command }: OneOff): Promise<OneOffResult> {
    this.events.push(`run ${command.slice(0, 3).join(" ")}`);
    return { exitCode: 0, stdout: '{"hash":1,"revision":7,"totalKey":3,"totalSize":96}', stderr: "" };
  }

  private change(service: string, to: Partial<ContainerState>): void {
    this.containers = this.containers.map((c) => (c.service === service ? { ...c, ...to } : c));
  }

  private started(made: Made): ContainerState {
    const health = this.unhealthyImages.has(made.image) ? "unhealthy" : "healthy";
    return { ...made, health, status: "Up 2 seconds" };
  }

  private async rendered(): Promise<Made[]> {
    const text = await readFile(join(this.renderDir, COMPOSE_FILE), "utf8");
    const { services } = parse(text) as {
      services: Record<string, { image: string; labels: Record<string, string> }>;
    };
    return Object.entries(services).map(([service, { image, labels }]) => {
      return { service, image, fingerprint: labels[FINGERPRINT_LABEL] };
    });
  }
}

/** Images in memory. Registries have every image. */
export class FakeImages implements Images {
  /** By reference. */
  readonly here = new Map<string, Buffer>();
  /** By reference: errors that the next pulls fail with, one each. */
  readonly pullErrors = new Map<string, Error[]>();
  free = 2 ** 40;
  /** The part of an image that is sent. @default - all of it */
  sent = (image: Buffer): Readable => Readable.from([image.subarray(0, 10), image.subarray(10)]);

  constructor(private readonly events: string[] = []) {}

  async list(): Promise<ImageOnHost[]> {
    return [];
  }
  async id(reference: string): Promise<string | undefined> {
    return this.here.has(reference) ? `sha256:${reference}` : undefined;
  }
  async bytes(reference: string): Promise<number | undefined> {
    return this.here.get(reference)?.length;
  }
  async user(reference: string): Promise<string> {
    return reference.includes("pulsar") ? "10000" : "";
  }
  pull: Images["pull"] = async (reference) => {
    this.events.push(`pull ${reference}`);
    const error = this.pullErrors.get(reference)?.shift();
    if (error) throw error;
    this.here.set(reference, Buffer.from(`${reference} of the registry`));
  };
  async remove(_id: string): Promise<boolean> {
    return true;
  }
  async save(reference: string): Promise<Readable> {
    return this.sent(Buffer.from(`${reference}\n${this.here.get(reference)!.toString()}`));
  }
  async load(archive: Readable): Promise<void> {
    const text = (await buffer(archive)).toString();
    const end = text.indexOf("\n");
    this.here.set(text.slice(0, end), Buffer.from(text.slice(end + 1)));
  }
  async freeBytes(): Promise<number> {
    return this.free;
  }
  async bytesToLoad(bytes: number): Promise<number> {
    return 2 * bytes;
  }
}

/** The containers of an engine in memory. Like Docker, it reports an event for each change. */
export class FakeComponents implements Components {
  readonly containers = new Map<string, Component>();
  /** What it was asked to do, e.g. "restart proxy". */
  readonly asked: string[] = [];
  /** By service: the next action on it fails with this. */
  readonly failures = new Map<string, Error>();
  /** Set to make `list` and `events` fail with this error. */
  down: Error | undefined;
  /** Options of each call of `events`. */
  readonly streams: EventsOptions[] = [];
  /** Its clock, which advances by one second with each event. */
  seconds = 100;

  constructor(...services: string[]) {
    for (const service of services) this.set({ service, phase: "running", health: "healthy" });
  }

  set(component: Component): void {
    this.containers.set(component.service, component);
  }

  unhealthy(service: string): void {
    this.set({ service, phase: "running", health: "unhealthy" });
    this.tell({ service, action: "health" });
  }

  /** Like `docker stop`. */
  stopByHand(service: string): void {
    this.exit(service, 0, true);
    this.tell({ service, action: "stop" });
  }

  /** The process ends, with `asked` because of `docker kill`. */
  exit(service: string, exitCode: number, asked = false): void {
    if (asked) this.tell({ service, action: "kill" });
    this.set({ service, phase: "exited", health: "none", detail: `Exited (${exitCode}) 1 second ago` });
    this.tell({ service, action: "die", exitCode });
  }

  run(service: string): void {
    this.set({ service, phase: "running", health: "starting" });
    this.tell({ service, action: "start" });
  }

  tell(event: ComponentEvent): void {
    this.seconds += 1;
    for (const { onEvent } of this.streams) onEvent(event, this.seconds);
  }

  async remove(service: string): Promise<void> {
    this.asked.push(`remove ${service}`);
  }

  async signal(service: string, signal: NodeJS.Signals): Promise<void> {
    this.asked.push(`${signal} ${service}`);
  }

  async list(): Promise<Component[]> {
    if (this.down) throw this.down;
    return [...this.containers.values()];
  }

  async cpuNs(): Promise<number | undefined> {
    return undefined;
  }

  async forceRestart(service: string): Promise<void> {
    this.asked.push(`kill ${service}`);
  }

  async restart(service: string): Promise<void> {
    this.ask(`restart ${service}`, service);
    this.stopByHand(service);
    this.run(service);
  }

  async start(service: string): Promise<void> {
    this.ask(`start ${service}`, service);
    this.run(service);
  }

  async stop(service: string): Promise<void> {
    this.ask(`stop ${service}`, service);
    this.stopByHand(service);
  }

  async events(o: EventsOptions): Promise<void> {
    if (this.down) throw this.down;
    this.streams.push(o);
    await new Promise<void>((resolve) => o.signal.addEventListener("abort", () => resolve(), { once: true }));
  }

  private ask(what: string, service: string): void {
    this.asked.push(what);
    const failure = this.failures.get(service);
    this.failures.delete(service);
    if (failure) throw failure;
  }
}
