import { mkdir, readdir, readlink, rename, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { EXECUTORS } from "../../../lib/daemon/forming";
import { Formation } from "../../../lib/daemon/forming/formation";
import { SecretsFile } from "../../../lib/daemon/identity/secrets";
import { DATA_DIRS } from "../../../lib/daemon/rendered";
import { StateStore } from "../../../lib/daemon/state";
import { teardown } from "../../../lib/daemon/teardown";
import { peerServices } from "../../../lib/render";
import { Redactor } from "../../../lib/util/redact";
import { FakeHost, identityOf, MemoryLog, SECRETS, specOf, temporaryDir } from "./support";

const dir = temporaryDir();

/** Copies that are left after Pulsar has moved. */
const ASIDE = ["pulsar.moved", "pulsar.arrived", "pulsar.0badcafe.part"];

/** A member with data, a rendered configuration and secrets on disk. */
async function member() {
  const dataRoot = join(dir.path(), "data");
  const host = new FakeHost(dir.path());
  const spec = specOf(dataRoot);
  const adapters = host.adapters(spec);
  const state = await StateStore.open(dataRoot);
  const secrets = new SecretsFile(dir.path());
  await secrets.save({ cluster: SECRETS });
  await state.change({ state: "forming", spec, specDigest: "d" });
  await state.change({ state: "member", spec, specDigest: "d", generation: 1 });
  await adapters.files.write(spec, SECRETS);
  for (const name of [...DATA_DIRS, ...ASIDE, "of-somebody-else"]) {
    await mkdir(join(dataRoot, name, "deep"), { recursive: true });
    await writeFile(join(dataRoot, name, "deep", "file"), "x");
  }
  const formation = new Formation({
    identity: identityOf(dataRoot),
    state,
    secrets,
    adapters: () => adapters,
    backups: adapters.backups,
    executors: EXECUTORS,
    redactor: new Redactor(),
    log: new MemoryLog().log,
  });
  const leave = async () => void host.events.push("left");
  const firewall = { remove: async () => void host.events.push("firewall removed") };
  const o = {
    firewall,
    formation,
    state,
    secrets,
    compose: adapters.docker.compose,
    files: adapters.files,
    leave,
  };
  return { host, state, dataRoot, o };
}

test("stops everything, forgets the cluster and its secrets, and keeps the data by default", async () => {
  const { host, state, dataRoot, o } = await member();
  await teardown(o, { deleteData: false });
  expect(host.events).toEqual(["left", "down", "firewall removed"]);
  expect(state.current).toEqual({ state: "unjoined" });
  expect(await readdir(dir.path())).toEqual(["data", "tls"]);
  expect((await readdir(dataRoot)).sort()).toEqual(
    [...DATA_DIRS, ...ASIDE, "daemon", "of-somebody-else"].sort(),
  );
});

test("with deleteData, stops quickly, deletes only the cluster's data, and can be repeated", async () => {
  const { host, state, dataRoot, o } = await member();
  await teardown(o, { deleteData: true });
  expect(host.docker.graces).toEqual(new Map([["all", 5]]));
  await teardown(o, { deleteData: true });
  expect((await readdir(dataRoot)).sort()).toEqual(["daemon", "of-somebody-else"]);
  expect(state.current.state).toBe("unjoined");
});

describe("data that was moved to another disk and replaced by a link", () => {
  const moved = async (dataRoot: string, name: string, target: string): Promise<void> => {
    await rename(join(dataRoot, name), target);
    await symlink(target, join(dataRoot, name));
  };

  test.each(["etcd", "minio", "minio/deep"])("is deleted: %s", async (name) => {
    const { dataRoot, o } = await member();
    const disk = join(dir.path(), "disk");
    await moved(dataRoot, name, disk);
    await teardown(o, { deleteData: true });
    expect(await readdir(disk)).toEqual([]);
    expect((await readdir(dataRoot)).sort()).toEqual(["daemon", "of-somebody-else"]);
  });

  test("is reported if the daemon can't see it, and its link is kept", async () => {
    const { dataRoot, state, o } = await member();
    await moved(dataRoot, "etcd", join(dir.path(), "disk"));
    await rename(join(dir.path(), "disk"), join(dir.path(), "outside"));
    await expect(teardown(o, { deleteData: true })).rejects.toThrow(/etcd is a link to .*delete it manually/);
    expect(await readlink(join(dataRoot, "etcd"))).toBe(join(dir.path(), "disk"));
    expect(state.current.state).toBe("member");
  });

  test("is not deleted if the link is among a component's own files", async () => {
    const { dataRoot, o } = await member();
    const foreign = join(dir.path(), "foreign");
    await mkdir(join(foreign, "letters"), { recursive: true });
    await symlink(foreign, join(dataRoot, "etcd", "deep", "link"));
    await symlink(foreign, join(dataRoot, "minio", "deep", "link"));
    await teardown(o, { deleteData: true });
    expect(await readdir(foreign)).toEqual(["letters"]);
  });
});

test("can be repeated after a failure", async () => {
  const { state, o } = await member();
  const compose = { ...o.compose, down: () => Promise.reject(new Error("docker compose down failed")) };
  await expect(teardown({ ...o, compose }, { deleteData: true })).rejects.toThrow(
    "docker compose down failed",
  );
  expect(state.current.state).toBe("member");
  await teardown(o, { deleteData: true });
  expect(state.current.state).toBe("unjoined");
});

test("deletes every directory that a component writes to", () => {
  const spec = specOf("/data");
  const mounts = spec.peers.flatMap((peer) =>
    Object.values(peerServices(spec, peer)).flatMap((s) => (s.data ?? []).map(({ source }) => source)),
  );
  const top = mounts.filter((m) => m.startsWith("/data/")).map((m) => m.split("/")[2]);
  expect([...new Set(top)].sort()).toEqual([...DATA_DIRS].sort());
});
