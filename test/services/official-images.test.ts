/**
 * If a machine can pull official images, the lab uses them and builds nothing. This test uses the engine of a VM with the lab's registry as
 * its mirror of Docker Hub, which has images with the same names.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab } from "../../lab";
import { imageOf } from "../../lab/build";
import { DAEMON_BASES, servicesWith } from "../../lab/images/catalogue";
import { FROM_HOST, publish } from "../../lab/registry";
import { docker, run } from "../../lab/run";
import { MILVUS_VARIABLE } from "../../lab/selected-milvus";
import { dataCentre } from "../../tools/data-centre";
import { publishBases } from "../support/base-images";
import { eventually } from "../support/eventually";
import { onPeer } from "../support/peers";

jest.setTimeout(10 * 60_000);

const NAME = "official";
/** etcd's official image is in another registry than Docker Hub, so the mirror doesn't have it. */
const services = servicesWith(["2.3.5"]).filter(({ name }) => name !== "etcd");
const recipes = [...services, ...Object.values(DAEMON_BASES)];
/** Options of tar. */
const EMPTY_ARCHIVE = "\0".repeat(1024);
const dir = mkdtempSync(join(tmpdir(), "milvus-onprem-"));
const socket = join(dir, "docker.sock");
let lab: Lab;
let tunnel: ChildProcess | undefined;

beforeAll(async () => {
  await Lab.remove(NAME); // from an interrupted run
  lab = await Lab.up({ name: NAME, vms: 1 });
  await publishBases("library/");
  await run("docker", ["import", "-", "lab/hello-world"], { input: EMPTY_ARCHIVE });
  await publish("lab/hello-world", "library/hello-world:latest");
  const mirror = `"registry-mirrors": ["http://${lab.registry}"],`;
  await onPeer(lab, 1, `sed -i '1a ${mirror}' /etc/docker/daemon.json && pkill -HUP -x dockerd`);
  const { user, address, privateKeyFile } = lab.vm(1);
  const trust = ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null"];
  const forward = ["-N", "-L", `${socket}:/var/run/docker.sock`, `${user}@${address}`];
  tunnel = spawn("ssh", ["-i", privateKeyFile, ...trust, ...forward], { stdio: "ignore" });
});

afterAll(async () => {
  delete process.env.DOCKER_HOST;
  tunnel?.kill();
  rmSync(dir, { recursive: true, force: true });
  await lab?.down();
});

describe(MILVUS_VARIABLE, () => {
  const SOURCE = "upstream/milvus:v2.6.27";
  const [PRESENT, ABSENT] = [`${FROM_HOST}/${SOURCE}`, `${FROM_HOST}/absent/milvus:v2.6.27`];
  const before = process.env[MILVUS_VARIABLE] ?? "";
  const idOf = (image: string): Promise<string> => docker("image", "inspect", "--format", "{{.Id}}", image);

  async function inventory(
    variable: string,
    milvus?: ["2.3.5"],
  ): Promise<{ version?: string; images: { milvus?: string } }> {
    process.env[MILVUS_VARIABLE] = variable;
    return JSON.parse(readFileSync((await dataCentre({ name: NAME, vms: 1, milvus })).inventory, "utf8"));
  }

  beforeAll(async () => {
    await run("docker", ["import", "--message", "upstream", "-", "lab/upstream-milvus"], {
      input: EMPTY_ARCHIVE,
    });
    await publish("lab/upstream-milvus", SOURCE);
    // Another image is cached under both names.
    for (const name of [PRESENT, ABSENT]) await docker("tag", "lab/hello-world", name);
  });

  afterAll(async () => {
    process.env[MILVUS_VARIABLE] = before;
    await docker("rmi", PRESENT, ABSENT, "lab/upstream-milvus");
  });

  test("gives VMs the pulled image, under a name that no stand-in has", async () => {
    const { version, images } = await inventory(PRESENT);
    expect(version).toBe("v2.6.27");
    expect(images.milvus).not.toContain("milvusdb/milvus");
    const pull = `docker pull --quiet ${images.milvus} >/dev/null && docker image inspect --format '{{.Id}}' ${images.milvus}`;
    expect((await onPeer(lab, 1, pull)).trim()).toBe(await idOf("lab/upstream-milvus"));
  });

  test("fails if the image can't be pulled, even if one is cached under its name", async () => {
    await expect(inventory(ABSENT)).rejects.toThrow(`selects ${ABSENT}, which can't be pulled`);
  });

  test("is ignored by a test that names its own version", async () => {
    const { version, images } = await inventory(ABSENT, ["2.3.5"]);
    expect([version, images.milvus]).toEqual([undefined, undefined]);
  });
});

test("pulls official images, and tags them with the lab's own names", async () => {
  process.env.DOCKER_HOST = `unix://${socket}`;
  await eventually("the VM's engine knows its mirror", 30_000, async () =>
    (await docker("info")).includes(lab.registry),
  );
  // The lab stores here whether this machine can pull.
  jest.doMock("../../lab/paths", () => ({ ...jest.requireActual<object>("../../lab/paths"), CACHE: dir }));
  jest.resetModules();
  const { buildAll } = await import("../../lab/build.js");
  await buildAll(recipes);
  for (const recipe of recipes) {
    const names = await docker("image", "inspect", "--format", '{{join .RepoTags " "}}', imageOf(recipe));
    expect(names.split(" ")).toContain(recipe.official);
  }
});
