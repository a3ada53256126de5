import { UNKNOWN } from "../../../lib/provider/framework";
import type { Fields } from "../../../lib/provider/framework/schema";
import { peer } from "../../../lib/provider/resources/peer/peer";
import { planResource, type Planned } from "./plan-resource";

const CONFIG: Fields = {
  name: "peer-1",
  address: "198.18.0.11",
  ssh: { user: "root", private_key_file: "~/.ssh/id" },
  cluster_id: "vectors-1",
  ca_cert_pem: "cert",
  ca_key_pem: "key",
  token: "token",
  daemon_image: "milvus-onprem:1",
};
const facts = { os: "Debian", arch: "x86_64", kernel: "6.1", cpus: 4, memory_mb: 8000, docker_version: "27" };
const PRIOR: Fields = {
  ...CONFIG,
  daemon_port: 19500,
  data_root: "/var/lib/milvus-onprem",
  install_docker: false,
  facts,
  id: "vectors-1/peer-1",
  recorded_host_key: "ssh-ed25519 AAAA",
  daemon_version: "1.0.0",
  certificates_end: "2036-11-24T00:00:00.000Z",
};

const plan = (
  change: Fields,
  o: { member?: boolean; prior?: Fields; due?: boolean; others?: string[] } = {},
): Promise<Planned> =>
  planResource(peer, {
    prior: { ...PRIOR, ...o.prior },
    config: { ...CONFIG, ...change },
    private: { member: o.member ?? false, due: o.due ?? false, ...(o.others && { others: o.others }) },
  });

test("plans nothing for an unchanged peer", async () => {
  const { values, replace, errors } = await plan({}, { member: true });
  expect(values).toMatchObject(PRIOR);
  expect([...replace, ...errors]).toEqual([]);
});

test("a new image makes only the daemon's version unknown", async () => {
  const { values, replace } = await plan({ daemon_image: "milvus-onprem:2" }, { member: true });
  expect(values).toMatchObject({
    daemon_version: UNKNOWN,
    id: PRIOR.id,
    facts,
    recorded_host_key: "ssh-ed25519 AAAA",
  });
  expect(replace).toEqual([]);
});

test("starts a daemon that doesn't run", async () => {
  const { values, replace } = await plan({}, { member: true, prior: { daemon_version: null } });
  expect(values.daemon_version).toBe(UNKNOWN);
  expect(replace).toEqual([]);
});

test("renews expiring certificates in place", async () => {
  const { values, replace, errors } = await plan({}, { member: true, due: true });
  expect(values).toMatchObject({ ...PRIOR, certificates_end: UNKNOWN });
  expect([...replace, ...errors]).toEqual([]);
});

test("a new name replaces the peer before it is a member, and is refused after that", async () => {
  const change = { name: "peer-9" };
  expect((await plan(change)).replace).toEqual([[{ attribute_name: "name" }]]);
  const member = await plan(change, { member: true });
  expect(member.replace).toEqual([]);
  expect(member.errors).toEqual([expect.stringMatching(/^Cannot change name of peer-1: .* Put /)]);
});

test.each([true, false])("a new address replaces the peer (member: %s)", async (member) => {
  const { replace, errors } = await plan({ address: "198.18.0.99" }, { member });
  expect(replace).toEqual([[{ attribute_name: "address" }]]);
  expect(errors).toEqual([]);
});

describe("refuses to give a VM to another peer in one change", () => {
  const LOOKED: Fields = { reachability: ["198.18.0.12:2380", "[fd00::13]:2380"] };
  const refused = (errors: string[], why: string): void =>
    expect(errors).toEqual([expect.stringContaining(`Cannot change address of peer-1: ${why}`)]);

  test("if the new address was that of another peer when this one was prepared", async () => {
    for (const address of ["198.18.0.12", "fd00::13"])
      refused(
        (await plan({ address }, { prior: LOOKED })).errors,
        `${address} is the address of another peer`,
      );
  });

  test("if another peer gets the old address", async () => {
    const change = { address: "198.18.0.14", reachability: ["198.18.0.11:2380"] };
    const { errors } = await plan(change, { member: true });
    refused(errors, "another peer gets 198.18.0.11");
    expect(JSON.stringify(errors)).toContain("the names have shifted: give each Peer a fixed id");
  });

  test("but accepts the address of a peer that has left since then, according to the VM", async () => {
    const kept = { prior: LOOKED, others: ["198.18.0.13"] };
    expect((await plan({ address: "198.18.0.12" }, kept)).errors).toEqual([]);
    refused(
      (await plan({ address: "198.18.0.13" }, kept)).errors,
      "198.18.0.13 is the address of another peer",
    );
  });
});

test("restores missing parts of a VM in place", async () => {
  const { values, replace, errors } = await plan({}, { member: true, prior: { missing: ["container x"] } });
  expect(values).toMatchObject({ missing: [], daemon_version: UNKNOWN, id: PRIOR.id });
  expect([...replace, ...errors]).toEqual([]);
});

test.each<Fields>([{ data_root: "/other" }, { daemon_port: 20000 }])(
  "refuses the change %j only for a member",
  async (change: Fields) => {
    expect((await plan(change, { member: true })).errors).toEqual([expect.stringContaining("Cannot change")]);
    expect((await plan(change)).errors).toEqual([]);
  },
);

test("doesn't replace a member while its address is unknown", async () => {
  const { errors, replace, values } = await plan({ address: UNKNOWN }, { member: true });
  expect([...errors, ...replace]).toEqual([]);
  expect(values.recorded_host_key).toBe(UNKNOWN);
});

test("refuses other credentials, even if they are unknown", async () => {
  for (const cluster_id of ["other-1", UNKNOWN] as const) {
    expect((await plan({ cluster_id })).errors).toEqual([
      expect.stringContaining("belongs to cluster vectors-1"),
    ]);
  }
});

test("a new SSH port or pinned key makes the host key unknown, a new user doesn't", async () => {
  const ssh = CONFIG.ssh as Fields;
  expect((await plan({ ssh: { ...ssh, port: 2222 } })).values.recorded_host_key).toBe(UNKNOWN);
  expect((await plan({ ssh: { ...ssh, host_key: "SHA256:x" } })).values.recorded_host_key).toBe(UNKNOWN);
  expect((await plan({ ssh: { ...ssh, user: "admin" } })).values.recorded_host_key).toBe("ssh-ed25519 AAAA");
});

test("a new jump host, or a new pinned key of it, makes its host key unknown", async () => {
  const jump = { user: "hop", host: "198.18.9.1" };
  const ssh = { ...(CONFIG.ssh as Fields), jump };
  const prior = { ssh, recorded_jump_host_key: "ssh-ed25519 BBBB" };
  const planned = async (change: Fields): Promise<unknown> => {
    const { values } = await plan({ ssh: { ...ssh, jump: { ...jump, ...change } } }, { prior });
    expect(values.recorded_host_key).toBe("ssh-ed25519 AAAA");
    return values.recorded_jump_host_key;
  };
  expect(await planned({ host: "198.18.9.2" })).toBe(UNKNOWN);
  expect(await planned({ host_key: "SHA256:x" })).toBe(UNKNOWN);
  expect(await planned({ user: "admin" })).toBe("ssh-ed25519 BBBB");
});

test.each<Fields>([
  { mount_points: ["/mnt/d1"] },
  { data_dirs: ["/mnt/fast/etcd"] },
  { proxy: "http://proxy:3128" },
])("%j changes a member in place", async (change: Fields) => {
  const { values, replace, errors } = await plan(change, { member: true });
  expect(values).toMatchObject({ ...change, id: PRIOR.id, daemon_version: "1.0.0" });
  expect([...replace, ...errors]).toEqual([]);
});

describe("checks for the preparation of a VM", () => {
  const LOOKED: Fields = { required_ports: [19500], reachability: ["198.18.0.12:2380"] };
  const NOW: Fields = {
    required_ports: [19500, 9000],
    reachability: ["198.18.0.12:2380", "198.18.0.14:2380"],
  };

  test("don't change a peer when another one is added", async () => {
    const { values } = await plan(NOW, { member: true, prior: LOOKED });
    expect(values).toMatchObject({ ...PRIOR, ...LOOKED });
  });

  test("don't change it while the address of the new peer is unknown", async () => {
    const { values } = await plan({ ...NOW, reachability: UNKNOWN }, { prior: LOOKED });
    expect(values.reachability).toEqual(LOOKED.reachability);
  });

  test("run again for a VM that gets other disks", async () => {
    const { values } = await plan({ ...NOW, mount_points: ["/mnt/disk1"] }, { prior: LOOKED });
    expect(values).toMatchObject(NOW);
  });
});
