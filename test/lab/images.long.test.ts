/** Components and the daemon get other images, one after the other, under load. In order, in one lab. */
import { readFileSync } from "node:fs";
import { Lab } from "../../lab";
import type { Job } from "../../lib/api/wire";
import type { Images } from "../../lib/cluster/spec";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { unboxed } from "../provider/support/workspace";
import { anotherImage } from "../support/another-image";
import { expectDoneAsShown, restarted, startedAt } from "../support/changes";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { onPeer, rootPassword, statusOf } from "../support/peers";
import { Probe } from "../support/probe";

jest.setTimeout(20 * 60_000);

const PEERS = [1, 2, 3];

let centre: DataCentre;
let deployment: Deployment;
/** The images that the program has now. */
let images: Partial<Images>;
/** The same with etcd and MinIO of release 0.1.0. */
let earlier: Partial<Images>;

beforeAll(async () => {
  await Lab.remove("images"); // from an interrupted run
  centre = await dataCentre({ name: "images", earlier: true });
  ({ images } = JSON.parse(readFileSync(centre.inventory, "utf8")) as { images: Partial<Images> });
  const at = (image: string): string => `${centre.lab.registry}/${image}`;
  const [etcd, minio] = [at("coreos/etcd:v3.5.21"), at("minio/minio:RELEASE.2025-09-07T16-13-09Z")];
  earlier = { ...images, etcd, minio };
  deployment = Deployment.create("images", centre);
  await deployment.synth({ cluster: { images: earlier } });
  expect((await deployment.apply()).output).toContain("Apply complete!");
});

afterAll(async () => {
  await (await Lab.attach("images")).down();
});

const started = (): Promise<Record<string, string>> => startedAt(centre.lab, PEERS);

/** Changes one image in the program. */
async function exchanged(name: keyof Images, runs: string): Promise<void> {
  images = { ...images, [name]: await anotherImage(centre.lab, runs) };
  await deployment.synth({ cluster: { images } });
}

/** Applies an edit under load. The planned services restart, and no acknowledged row is lost. */
async function expectRestarted(services: readonly string[], edit: () => Promise<void>): Promise<void> {
  const before = await started();
  const endpoints = centre.lab.vms.map((vm) => `${vm.address}:19537`);
  const password = await rootPassword(deployment);
  const collection = `under_${services.join("_")}`;
  const clients = await Probe.start({ endpoints, username: "root", password, collection, replicas: 1 });
  await clients.settled(20, 120_000);
  await edit();
  expect((await deployment.apply()).output).toContain("Apply complete!");
  await clients.settled(20, 240_000);
  console.log(`${services.join(" and ")}: ${clients.noticed()}`);
  expect(await clients.stop()).toEqual([]);
  expect(restarted(before, await started())).toEqual(services);
  await expectDoneAsShown(centre.lab, deployment);
}

describe("another image", () => {
  test("of etcd and MinIO of release 0.1.0 are replaced with today's, and MinIO can't go back", async () => {
    await expectRestarted(["etcd", "minio"], () => deployment.synth({ cluster: { images } }));
    expect(await onPeer(centre.lab, 1, "docker exec milvus-minio silo --version")).toContain("RELEASE.2026-");
    await deployment.synth({ cluster: { images: earlier } });
    const { code, output } = await deployment.plan();
    expect(code).toBe(1);
    expect(unboxed(output)).toContain("an older release must not read what a newer one has written");
  });

  test.each<[keyof Images & string]>([["nginx"], ["etcd"], ["minio"], ["pulsar"]])(
    "of %s is replaced as planned, nothing else changes, and no acknowledged row is lost",
    (service) => expectRestarted([service], () => exchanged(service, `milvus-${service}`)),
  );

  test("of the daemon is replaced without other containers, and a running job is completed", async () => {
    const before = await started();
    await exchanged("daemon", "milvus-onprem");
    const text = await onPeer(
      centre.lab,
      1,
      "milvus-onprem create-backup --name meanwhile --detach --output json",
    );
    const { id } = JSON.parse(text) as Job;
    expect((await deployment.apply()).output).toContain("Apply complete!");
    for (const n of PEERS)
      expect(await onPeer(centre.lab, n, "docker inspect -f '{{.Config.Image}}' milvus-onprem")).toBe(
        images.daemon,
      );
    await eventually("the job has ended well", 120_000, async () => {
      const job = await onPeer(centre.lab, 3, `milvus-onprem jobs show ${id} --output json`);
      return (JSON.parse(job) as Job).state === "succeeded";
    });
    expect(restarted(before, await started())).toEqual([]);
    expect((await statusOf(centre.lab, centre.lab.vm(2))).health).toBe("ok");
    expect((await deployment.plan("-detailed-exitcode")).code).toBe(0);
  });
});
