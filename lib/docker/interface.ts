import type { Readable } from "node:stream";
import type { ComponentHealth } from "../api/wire";
import type { RenderedFile } from "../render";

/** The Docker engine of this host. */
export interface Docker {
  readonly compose: Compose;
  readonly components: Components;
  readonly images: Images;
  readonly jobContainers: JobContainers;
  /** Versions and drivers. */
  info(): Promise<Record<string, unknown>>;
  /** Runs a program of an image in a container without a network, which is removed afterwards. */
  run(program: OneOff): Promise<OneOffResult>;
}

/** The cluster's compose project: all containers but the daemon's. */
export interface Compose {
  /** Containers of the project, running or not. */
  containers(): Promise<ContainerState[]>;
  up(signal: AbortSignal): Promise<void>;
  /** Recreates the containers of these services from the rendered file, and leaves the others alone. `drainMs` extends the deadline. */
  recreate(services: readonly string[], signal: AbortSignal, drainMs?: number): Promise<void>;
  /**
   * Stops and removes all containers of the project, even if the rendered files are gone. SIGKILL after so many seconds.
   * @default - each has its own grace period, but no node waits for a long drain
   */
  down(graceSeconds?: number): Promise<void>;
  /** What a service, or the "daemon", has written, line by line. Throws NotFound when it has no container. */
  logs(service: string, o: LogOptions): Promise<Readable>;
}

export interface ContainerState {
  /** Compose service that it runs. */
  readonly service: string;
  readonly image: string;
  /** Id of the image that it was made from, even if the reference leads to another one by now. */
  readonly imageId?: string;
  /** What it was made for; see lib/render/fingerprint.ts. */
  readonly fingerprint?: string;
  /** When it was made, in seconds since 1970 by the host's clock. */
  readonly createdSeconds?: number;
  readonly health: Exclude<ComponentHealth, "missing">;
  /** The engine's words for its state, e.g. "Up 3 minutes (healthy)". */
  readonly status: string;
}

export interface LogOptions {
  /** How many of the last lines to begin with. */
  readonly tail: number | "all";
  /** Leaves out older lines. */
  readonly sinceSeconds?: number;
  /** Continues with new lines until the signal fires. */
  readonly follow: boolean;
  readonly signal: AbortSignal;
}

/** Single containers of the compose project. A component is the container of one service. */
export interface Components {
  /** All that exist, running or not. */
  list(): Promise<Component[]>;
  /** Stops it, and starts it again. */
  restart(service: string, graceSeconds?: number): Promise<void>;
  /** Ends it by SIGKILL, and starts it again. */
  forceRestart(service: string): Promise<void>;
  start(service: string): Promise<void>;
  /** SIGKILL after so many seconds. @default - its own grace period */
  stop(service: string, graceSeconds?: number): Promise<void>;
  /** Stops it, and removes its container. It is not an error if the container is gone. */
  remove(service: string, graceSeconds?: number): Promise<void>;
  /** Sends its first process a signal, e.g. "SIGHUP". */
  signal(service: string, signal: NodeJS.Signals): Promise<void>;
  /** CPU time that its container has used, in nanoseconds; undefined if Docker doesn't say. */
  cpuNs(service: string): Promise<number | undefined>;
  /** Reports events until the signal fires or the engine ends the stream, then returns. Throws when the engine doesn't answer. */
  events(o: EventsOptions): Promise<void>;
}

export interface Component {
  readonly service: string;
  readonly phase: Phase;
  /** `none`: the container has no health check, or does not run. */
  readonly health: "healthy" | "starting" | "unhealthy" | "none";
  /** Why the engine could not start it, the output of its last health check, or how it exited. */
  readonly detail?: string;
  /** A coordinator of Milvus that runs without its session in etcd: it never works again, but doesn't exit either. */
  readonly sessionLost?: boolean;
  /** It fails its health checks, and has stopped using CPU time. */
  readonly isFrozen?: boolean;
  /** It is frozen, and requests to it time out. */
  readonly isHung?: boolean;
  /** The engine could not start it, and does not try again. */
  readonly startFailed?: boolean;
}

/** `restarting`: it has exited, and the engine waits a while before it starts it again. */
export type Phase = "created" | "running" | "restarting" | "paused" | "exited" | "dead" | "removing";

export interface EventsOptions {
  /** By the engine's clock: repeats the events since then. The engine remembers the last 256. */
  readonly sinceSeconds?: number;
  readonly signal: AbortSignal;
  readonly onEvent: (event: ComponentEvent, atSeconds: number) => void;
}

/** `kill`: somebody sent it a signal through the engine; `stop`: somebody ran `docker stop`, reported after `die`. */
export interface ComponentEvent {
  readonly service: string;
  readonly action: "start" | "die" | "kill" | "stop" | "health";
  /** With `die`. */
  readonly exitCode?: number;
}

/** Images on this host. */
export interface Images {
  list(): Promise<ImageOnHost[]>;
  /** Undefined if the host does not have the image. */
  id(reference: string): Promise<string | undefined>;
  /** Size of an image; undefined if the host does not have it. */
  bytes(reference: string): Promise<number | undefined>;
  /** USER of an image, "" for root. Names are resolved to numbers if the image has them. */
  user(reference: string): Promise<string>;
  /** `onProgress` gets short lines such as "12 of 40 MiB". */
  pull(
    reference: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
    onProgress: (text: string) => void,
  ): Promise<void>;
  /** False when the engine keeps it because something still needs it. */
  remove(id: string): Promise<boolean>;
  /** The image in the format of `docker save`. The caller must read the stream to its end or destroy it. */
  save(reference: string): Promise<Readable>;
  load(archive: Readable, signal: AbortSignal): Promise<void>;
  /** Free space on the disk that holds the images. */
  freeBytes(): Promise<number>;
  /** Free space that loading an image of this size needs. */
  bytesToLoad(bytes: number): Promise<number>;
}

export interface RegistryAuth {
  readonly username: string;
  readonly password: string;
}

export interface ImageOnHost {
  readonly id: string;
  /** `repository:tag`, and `repository@digest` if it was pulled by digest; empty for a dangling image. */
  readonly references: readonly string[];
  /** Bytes that no other image shares. */
  readonly bytes: number;
  /** Whether any container on the host uses it, running or not. */
  readonly used: boolean;
}

export interface OneOff {
  readonly image: string;
  readonly command: readonly string[];
  /** `host path:path in the container[:ro]` */
  readonly binds: readonly string[];
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

export interface OneOffResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Programs of images that work for a job on this host, in its network. */
export interface JobContainers {
  /**
   * Runs a program to its end, removes its container in any case, and returns the exit code. Throws the signal's reason when that fires,
   * and a DeadlineError when the program has been silent for too long.
   */
  run(job: JobContainer): Promise<number>;
  /** Removes containers of a daemon that died. Returns how many there were. */
  removeLeftovers(): Promise<number>;
}

export interface JobContainer {
  /** For messages. */
  readonly name: string;
  readonly image: string;
  /** Visible in the process list, so it must not contain secrets. */
  readonly command: readonly string[];
  /** Must not contain secrets either. */
  readonly env: Readonly<Record<string, string>>;
  /** By absolute path in the container. They are never written to the host, and are removed with the container. */
  readonly files: readonly RenderedFile[];
  /** Gets each line that it writes to stdout or stderr. */
  readonly onLine: (line: string) => void;
  /** Longest silence in milliseconds. */
  readonly silenceMs: number;
  readonly signal: AbortSignal;
}
