import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { access, mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { z } from "zod";
import { MAY_REBOOT, REBOOT_REQUEST } from "../../cluster/paths";
import { clusterSpec as spec } from "../../api/schemas/requests";
import type { DaemonConfig } from "../config";
import { spaceOf } from "../disks/space";
import { nothing, type Nothing, type PeerTask } from "./task";

/** Reports the id of the VM's current boot, and whether the daemon may reboot the VM. */
export const reportBoot: PeerTask<Nothing, { boot: string; mayReboot: boolean }> = {
  name: "report-boot",
  params: nothing,
  run: async (_, { config }) => ({ boot: await bootId(config.runDir), mayReboot: await mayReboot(config) }),
};

/** Changes with each boot of the VM. Not the kernel's boot id: containers that stand in for VMs all have that of their host. */
async function bootId(runDir: string): Promise<string> {
  const path = join(runDir, "boot");
  await mkdir(runDir, { recursive: true });
  // The directory is empty after each boot, so the first call names it.
  await writeFile(path, randomUUID(), { flag: "wx" }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw error;
  });
  return readFile(path, "utf8");
}

/** Asks the host to reboot within a moment. */
export const rebootVm: PeerTask<Nothing, void> = {
  name: "reboot-vm",
  params: nothing,
  run: async (_, { config }) => {
    const { name } = config.identity;
    if (!(await mayReboot(config)))
      throw new Error(`the daemon of ${name} may not reboot its VM (allowReboot)`);
    await writeFile(join(config.runDir, basename(REBOOT_REQUEST)), "");
  },
};

function mayReboot({ configDir }: DaemonConfig): Promise<boolean> {
  return access(join(configDir, basename(MAY_REBOOT))).then(
    () => true,
    () => false,
  );
}

const wantedPorts = z.strictObject({ ports: z.array(z.number().int().min(1).max(65_535)).max(100) });

/** Reports which of these TCP ports are in use already, on any address of the VM. */
export const reportTakenPorts: PeerTask<z.infer<typeof wantedPorts>, { taken: number[] }> = {
  name: "report-taken-ports",
  params: wantedPorts,
  run: async ({ ports }) => {
    const taken = await Promise.all(ports.map(isTaken));
    return { taken: ports.filter((_, i) => taken[i]) };
  },
};

async function isTaken(port: number): Promise<boolean> {
  const server = createServer();
  try {
    server.listen({ port, host: "0.0.0.0" });
    await once(server, "listening");
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    return true;
  } finally {
    server.close();
  }
}

const neededSpace = z.strictObject({ spec, bytes: z.number().int().positive() });
type FullDisks = { full: { path: string; freeBytes: number }[] };

/** Reports the disks that have less free space than this. */
export const reportFullDisks: PeerTask<z.infer<typeof neededSpace>, FullDisks> = {
  name: "report-full-disks",
  params: neededSpace,
  run: async ({ spec, bytes }, { adapters, config }) => {
    const disks = await spaceOf(spec, config.identity.name, adapters.files);
    const full = disks.filter(({ freeBytes }) => freeBytes < bytes);
    return { full: full.map(({ path, freeBytes }) => ({ path, freeBytes })) };
  },
};

const inSpec = z.strictObject({ spec });

/** Waits until this VM's firewall covers the target of the change in progress. */
export const awaitFirewall: PeerTask<z.infer<typeof inSpec>, void> = {
  name: "await-firewall",
  params: inSpec,
  run: ({ spec }, { adapters, signal }) => adapters.firewall.untilEnforced(spec, signal),
};

/** Reports why this VM can't hold the virtual IP of a spec, if it can't. */
export const reportObstacle: PeerTask<z.infer<typeof inSpec>, { obstacle?: string }> = {
  name: "report-virtual-ip-obstacle",
  params: inSpec,
  run: async ({ spec }, { adapters }) => ({
    obstacle: spec.virtualIp && (await adapters.obstacleTo(spec.virtualIp)),
  }),
};
