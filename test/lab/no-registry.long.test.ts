/**
 * No registry has the daemon's image, and later no registry can be reached. The cluster still grows, and a lost VM is replaced. All of this
 * uses OpenTofu. The tests build on each other in order.
 */
import { readFileSync } from "node:fs";
import { Lab, type Vm } from "../../lab";
import { debianImages } from "../../lab/images/catalogue";
import { run } from "../../lab/run";
import { openTofu } from "../../lab/tofu";
import { BASE_IMAGES } from "../../lib/host/dockerfile";
import { DAEMON_IMAGE } from "../../lib/cluster/defaults";
import type { Images } from "../../lib/cluster/spec";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { publishBases } from "../support/base-images";
import { Deployment, type Variation } from "../support/deployment";
import { etcdMembers, onPeer, rootPassword, untilHealthy } from "../support/peers";
import { pymilvus } from "../support/pymilvus";

jest.setTimeout(20 * 60_000);

let centre: DataCentre;
let deployment: Deployment;
let cluster: Variation["cluster"];

beforeAll(async () => {
  await Lab.remove("no-registry"); // from an interrupted run
  centre = await dataCentre({ name: "no-registry", vms: 4 });
  const { images } = JSON.parse(readFileSync(centre.inventory, "utf8")) as { images: Partial<Images> };
  cluster = { images: { ...images, daemon: DAEMON_IMAGE } };
  await publishBases();
  deployment = Deployment.create("no-registry", centre, await openTofu());
});

afterAll(async () => {
  await (await Lab.attach("no-registry")).down();
});

/** Gives a VM the public images with their public names, as if it had pulled them from Docker Hub. */
async function withBases(n: number): Promise<void> {
  for (const base of Object.values(BASE_IMAGES)) {
    const here = `${centre.lab.registry}/${base}`;
    await onPeer(centre.lab, n, `docker pull -q ${here} && docker tag ${here} ${base} && docker rmi ${here}`);
  }
}

const imageId = (n: number, image: string): Promise<string> =>
  onPeer(centre.lab, n, `docker image inspect -f '{{.Id}}' ${image}`);
const cutOff = (vm: Vm): Promise<void> =>
  centre.lab.partition(vm, [{ address: centre.lab.registry.split(":")[0]! }]);

/** A VM with only Docker that can't reach the registry. */
async function mustBeBare(n: number): Promise<void> {
  expect(await onPeer(centre.lab, n, "docker image ls -q | wc -l")).toBe("0");
  const { code } = await centre.lab.exec(
    centre.lab.vm(n),
    `timeout 5 docker pull -q ${debianImages(centre.lab.registry).nginx}`,
  );
  expect(code).not.toBe(0);
}

async function applied(variation: Variation): Promise<void> {
  await deployment.synth({ cluster, ...variation });
  const { output } = await deployment.apply();
  expect(output).toContain("Apply complete!");
}

async function serves(n: number): Promise<void> {
  const { lab } = centre;
  await untilHealthy(lab, lab.vm(n));
  const endpoint = `${lab.vm(n).address}:19537`;
  expect(await pymilvus(endpoint, await rootPassword(deployment))).toContain("found 5 of 5");
}

test("one command installs milvus-onprem on a VM", async () => {
  const { address, privateKeyFile, hostKey } = centre.lab.vm(4);
  await withBases(4);
  const login = ["--identity-file", privateKeyFile, "--host-key", hostKey];
  await run("node", ["dist/milvus-onprem", "install", `root@${address}`, ...login], { timeoutMs: 300_000 });
  expect(await onPeer(centre.lab, 4, "milvus-onprem version")).toMatch(/\d+\.\d+\.\d+/);
  await onPeer(centre.lab, 4, "docker image prune -af; rm /usr/local/bin/milvus-onprem");
});

test("the daemon's image is built on one VM, and the others copy it", async () => {
  await Promise.all([1, 2, 3].map(withBases));
  await applied({});
  const ids = await Promise.all([1, 2, 3].map((n) => imageId(n, DAEMON_IMAGE)));
  expect(new Set(ids).size).toBe(1);
  await serves(1);
});

test("a dead VM is replaced while no registry can be reached", async () => {
  const { lab } = centre;
  await Promise.all(lab.vms.map(cutOff));
  await mustBeBare(4);
  await lab.kill(lab.vm(3));
  const { address, hostKey, privateKeyFile } = lab.vm(4);
  await applied({ peers: { 3: { address, ssh: { hostKey, privateKeyFile } } } });
  expect(await imageId(4, DAEMON_IMAGE)).toBe(await imageId(1, DAEMON_IMAGE));
  expect(await etcdMembers(lab)).toEqual(["peer-1", "peer-2", "peer-3"]);
  await serves(4);
});

test("a fourth peer joins while no registry can be reached", async () => {
  const { lab } = centre;
  const { address, hostKey, privateKeyFile } = lab.vm(4);
  const fifth = await lab.addVm();
  await cutOff(fifth);
  await mustBeBare(fifth.index);
  await applied({
    vms: [1, 2, 3, fifth.index],
    pools: [[1, 2, 3]],
    peers: { 3: { address, ssh: { hostKey, privateKeyFile } }, [fifth.index]: { roles: ["query"] } },
  });
  expect(await etcdMembers(lab)).toEqual(["peer-1", "peer-2", "peer-3", `peer-${fifth.index}`]);
  await serves(fifth.index);
});
