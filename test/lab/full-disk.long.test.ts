/** A data disk is filled and emptied again, on a separate cluster, because the VMs of other labs share the host's disk. */
import { Lab } from "../../lab";
import { dataCentre } from "../../tools/data-centre";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { alertsOn, onPeer, statusOf, untilHealthy } from "../support/peers";

jest.setTimeout(20 * 60_000);

const DATA = "/var/lib/milvus-onprem";

let lab: Lab;

beforeAll(async () => {
  await Lab.remove("full-disk"); // from an interrupted run
  const centre = await dataCentre({ name: "full-disk", dataDiskMiB: 12 * 1024 });
  ({ lab } = centre);
  const deployment = Deployment.create("full-disk", centre);
  await deployment.synth();
  expect((await deployment.apply()).output).toContain("Apply complete!");
});

afterAll(() => lab?.down());

test("is reported as the reason, and everything recovers automatically when there is space", async () => {
  const vm = lab.vm(3);
  await lab.fillDisk(vm, DATA);
  await eventually("status says so", 60_000, async () => {
    const { health, peers } = await statusOf(lab, lab.vm(1));
    const disks = peers.find(({ name }) => name === "peer-3")?.disks ?? [];
    return health !== "ok" && disks.some(({ path, state }) => path === DATA && state === "full");
  });
  expect(await onPeer(lab, 1, "milvus-onprem status || true")).toContain(`peer-3: the disk is full: ${DATA}`);
  await eventually(
    "an alert says so",
    60_000,
    async () => (await alertsOn(lab, 3, "DISK_FULL_ALERT")).length === 1,
  );
  // Long enough for all components that can't write to end twice.
  await new Promise((resolve) => setTimeout(resolve, 180_000));
  const { service } = await statusOf(lab, lab.vm(1));
  expect(service).toMatchObject({ reads: { ok: true }, writes: { ok: true } });

  await lab.freeDisk(vm, DATA);
  await untilHealthy(lab, lab.vm(1));
  await eventually(
    "its end is reported",
    60_000,
    async () => (await alertsOn(lab, 3, "DISK_ROOM_ALERT")).length > 0,
  );
  expect(await alertsOn(lab, 3, "COMPONENT_RESTART_LOOP")).toEqual([]);
  await onPeer(lab, 3, "milvus-onprem smoke");
});
