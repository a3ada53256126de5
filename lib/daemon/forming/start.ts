import { peerOf } from "../../cluster/host";
import { peerServices } from "../../render";
import type { Service } from "../../render/service";
import type { Adapters, StepContext, StepExecutor } from "./step";

/** Comes before any container starts, so that no internal port is ever open. */
export const firewall: StepExecutor = {
  isDone: async () => false,
  run: ({ adapters, spec, signal }) => adapters.firewall.untilEnforced(spec, signal),
};

/** Writes this peer's rendered files. */
export const configure: StepExecutor = {
  isDone: ({ adapters, spec, secrets }) => adapters.files.upToDate(spec, secrets),
  run: async ({ adapters, spec, secrets }) => void (await adapters.files.write(spec, secrets)),
};

/** Creates the data directories, then starts all containers of this peer together. */
export const start: StepExecutor = {
  isDone: async (ctx) => {
    const running = (await ctx.adapters.docker.compose.containers()).filter(
      ({ health }) => health !== "stopped",
    );
    return Object.entries(ownServices(ctx)).every(([name, { image }]) =>
      running.some((container) => container.service === name && container.image === image),
    );
  },
  run: async (ctx) => {
    const services = Object.values(ownServices(ctx));
    for (const service of services) await makeDataDirs(ctx.adapters, service);
    ctx.detail(`starting ${services.length} containers`);
    await ctx.adapters.docker.compose.up(ctx.signal);
  },
};

function ownServices({ spec, identity }: StepContext): Readonly<Record<string, Service>> {
  return peerServices(spec, peerOf(spec, identity.name));
}

/** Creates a service's data directories. Throws if a disk is not mounted. */
export async function makeDataDirs(
  { docker, files }: Pick<Adapters, "docker" | "files">,
  service: Service,
): Promise<void> {
  const { data = [] } = service;
  if (data.length === 0) return;
  const [uid, gid] = ownerOf(service.user ?? (await docker.images.user(service.image)), service.image);
  for (const { source, below } of data) {
    if (below !== undefined && !(await files.isDirectory(below)))
      throw new Error(
        `${below} is missing: it was created when the VM was prepared, so its disk is not mounted; mount it, and apply again`,
      );
    await files.makeDataDir(source, 0o700, uid, gid);
  }
}

function ownerOf(user: string, image: string): [number, number] {
  const [uid = "", gid = "0"] = (user === "" || user === "root" ? "0:0" : user).split(":");
  if (/^\d+$/.test(uid) && /^\d+$/.test(gid)) return [Number(uid), Number(gid)];
  throw new Error(
    `image ${image} runs as user "${user}", which is not in its /etc/passwd or /etc/group: use an image with a numeric USER`,
  );
}
