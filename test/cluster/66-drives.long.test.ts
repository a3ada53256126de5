/** A MinIO drive fails and heals, and a Docker engine is restarted, on the shared cluster. */
import type { Lab } from "../../lab";
import type { StatusReply } from "../../lib/api/wire";
import { eventually } from "../support/eventually";
import { alertsOn, onPeer, statusOf, untilHealthy } from "../support/peers";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(20 * 60_000);

const DRIVE = "/var/lib/milvus-onprem/minio/drive1";

let lab: Lab;

beforeAll(async () => {
  ({ lab } = await sharedCluster());
});

const healthy = (): Promise<void> => untilHealthy(lab, lab.vm(1));

const WHOLE = { etcd: 1, reads: 1, writes: 1 };
const tolerance = async (): Promise<StatusReply["tolerance"]> => (await statusOf(lab, lab.vm(1))).tolerance;

/** State of the drives on a peer that MinIO can't use. */
async function lostOn(peer: string): Promise<Record<string, string>> {
  const { peers } = await statusOf(lab, lab.vm(1));
  const drives = peers.find(({ name }) => name === peer)?.drives ?? [];
  return Object.fromEntries(drives.map(({ path, state }) => [path, state]));
}

test("a failed drive is reported, reduces the tolerance, and blocks a reboot of another peer until it has healed", async () => {
  expect(await tolerance()).toEqual(WHOLE);
  await onPeer(lab, 2, `echo broken > ${DRIVE}/.minio.sys/format.json`);
  await eventually("status names it", 120_000, async () => DRIVE in (await lostOn("peer-2")));
  await eventually("no peer may be lost", 60_000, async () => (await tolerance())?.reads === 0);
  await eventually("an alert does", 120_000, async () =>
    (await alertsOn(lab, 2, "DRIVE_DOWN_ALERT")).some((line) => line.includes(`disk=${DRIVE}`)),
  );
  await expect(onPeer(lab, 1, "milvus-onprem reboot --peer peer-3")).rejects.toThrow(
    /MinIO can't do without peer-3 right now: drive .*drive1 is .* on peer-2/s,
  );
  // Like an empty disk that replaces the old one. MinIO may be writing at the same time.
  await onPeer(lab, 2, `until find ${DRIVE} -mindepth 1 -delete; do sleep 1; done`);
  await healthy();
  expect(await tolerance()).toEqual(WHOLE);
  await eventually(
    "its end is reported",
    60_000,
    async () => (await alertsOn(lab, 2, "DRIVE_UP_ALERT")).length > 0,
  );
});

const startedOn = (n: number): Promise<string> =>
  onPeer(
    lab,
    n,
    "docker ps -q --filter label=com.docker.compose.project=milvus | xargs docker inspect -f '{{.Name}} {{.State.StartedAt}}' | sort",
  );

const restartsOn = async (n: number): Promise<number> => (await alertsOn(lab, n, "COMPONENT_RESTART")).length;

test("systemctl restart docker: everything starts again, and nothing restarts twice", async () => {
  const restarts = await restartsOn(3);
  await onPeer(lab, 3, "systemctl restart docker");
  await healthy();
  const started = await startedOn(3);
  await new Promise((resolve) => setTimeout(resolve, 60_000));
  expect(await startedOn(3)).toBe(started);
  expect(await restartsOn(3)).toBe(restarts);
});

/** As preflight advises. This restarts nothing. */
const liveRestore = (on: boolean): Promise<string> =>
  onPeer(
    lab,
    3,
    `sed -i -e '/"live-restore"/d' -e '1s/{/{\\n  "live-restore": ${on},/' /etc/docker/daemon.json && pkill -HUP -x dockerd &&
    until docker info -f '{{.LiveRestoreEnabled}}' | grep ${on}; do sleep 1; done`,
  );

const daemonStarted = (): Promise<string> =>
  onPeer(lab, 3, "docker inspect -f '{{.State.StartedAt}}' milvus-onprem");

test("with live-restore, components keep running, and the daemon finds the new engine", async () => {
  await liveRestore(true);
  try {
    const [started, daemon] = [await startedOn(3), await daemonStarted()];
    await onPeer(lab, 3, "systemctl restart docker");
    await eventually("the daemon restarts", 120_000, async () => (await daemonStarted()) !== daemon);
    await healthy();
    expect(await startedOn(3)).toBe(started);
    await onPeer(lab, 3, "milvus-onprem smoke");
  } finally {
    await liveRestore(false);
  }
});
