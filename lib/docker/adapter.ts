import { PassThrough } from "node:stream";
import type Dockerode from "dockerode";
import { COMPOSE_PROJECT, RENDER_DIR } from "../cluster/paths";
import { within } from "../util/wait";
import { dockerClient } from "./client";
import { DockerComponents } from "./components";
import { DockerCompose } from "./compose";
import { DockerImages } from "./images";
import type { Docker, OneOff, OneOffResult } from "./interface";
import { DockerJobContainers } from "./job-containers";

/** Programs that are run here write a line or two. */
const OUTPUT_LIMIT = 64 << 10;
/** Marks the containers of such programs, to find those of a daemon that was killed. */
const LABEL = "milvus-onprem.one-off";

/** Not all of `docker info`: a proxy's URL may have a password. */
// prettier-ignore
const INFO = [
  "Name", "OperatingSystem", "ServerVersion", "Driver", "DockerRootDir", "CgroupDriver", "CgroupVersion",
  "LoggingDriver", "LiveRestoreEnabled", "SecurityOptions", "Warnings",
];

export interface DockerOptions {
  /** Where the compose file is. @default RENDER_DIR */
  readonly renderDir?: string;
  /** Of compose. @default COMPOSE_PROJECT */
  readonly project?: string;
  /** Configuration and plugins of the docker client. @default - its own defaults */
  readonly clientDir?: string;
  /** @default /var/run/docker.sock */
  readonly socketPath?: string;
}

export class DockerAdapter implements Docker {
  readonly compose: DockerCompose;
  readonly components: DockerComponents;
  readonly images: DockerImages;
  readonly jobContainers: DockerJobContainers;
  private readonly client: Dockerode;

  constructor({
    renderDir = RENDER_DIR,
    project = COMPOSE_PROJECT,
    clientDir,
    socketPath,
  }: DockerOptions = {}) {
    this.client = dockerClient(socketPath);
    this.compose = new DockerCompose(this.client, project, renderDir, clientDir);
    this.components = new DockerComponents(this.client, project);
    this.images = new DockerImages(this.client);
    this.jobContainers = new DockerJobContainers(this.client);
  }

  async info(): Promise<Record<string, unknown>> {
    const all = (await this.client.info()) as Record<string, unknown>;
    return Object.fromEntries(INFO.map((name) => [name, all[name]]));
  }

  async run(program: OneOff): Promise<OneOffResult> {
    const { image, command, signal } = program;
    await this.removeLeftovers(image);
    const container = await this.client.createContainer({
      Image: image,
      Entrypoint: [...command.slice(0, 1)],
      Cmd: [...command.slice(1)],
      User: "0:0",
      Labels: { [LABEL]: image },
      NetworkDisabled: true,
      HostConfig: { Binds: [...program.binds], NetworkMode: "none", SecurityOpt: ["label=disable"] },
    });
    const cancel = (): void => void container.kill().catch(() => undefined);
    signal?.addEventListener("abort", cancel, { once: true });
    try {
      return await within(program.deadlineMs, command.join(" "), resultOf(container), cancel);
    } finally {
      signal?.removeEventListener("abort", cancel);
      await container.remove({ force: true, v: true });
    }
  }

  /** Only one program of an image runs at a time, so a container that is still there belongs to a daemon that died. */
  private async removeLeftovers(image: string): Promise<void> {
    const filters = { label: [`${LABEL}=${image}`], status: ["created", "exited", "dead"] };
    const found = await this.client.listContainers({ all: true, filters });
    const removals = found.map(({ Id }) => this.client.getContainer(Id).remove());
    await Promise.allSettled(removals);
  }
}

async function resultOf(container: Dockerode.Container): Promise<OneOffResult> {
  const stream = await container.attach({ stream: true, stdout: true, stderr: true });
  const [stdout, stderr] = [new Text(), new Text()];
  container.modem.demuxStream(stream, stdout.sink, stderr.sink);
  const ended = new Promise<void>((resolve, reject) => stream.once("end", resolve).once("error", reject));
  await container.start();
  const { StatusCode } = (await container.wait()) as { StatusCode: number };
  await ended;
  return { exitCode: StatusCode, stdout: stdout.value, stderr: stderr.value };
}

class Text {
  value = "";
  readonly sink = new PassThrough();

  constructor() {
    this.sink.on("data", (chunk: Buffer) => {
      if (this.value.length < OUTPUT_LIMIT) this.value += chunk.toString("utf8");
    });
  }
}
