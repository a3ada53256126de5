import { driveDirs, poolPeers, poolsAreRanges, poolWith } from "../../../lib/cluster/pool";
import { dataPathsOutside, mountPointsOf } from "../../../lib/cluster/disks";
import type { MinioStorage, PoolInput, S3Settings, StorageInput } from "../../../lib/cluster/spec";
import { parseEndpoint, storageSpec } from "../../../lib/cluster/storage";
import { poolFacts } from "../../../lib/cluster/storage-facts";
import { CA_PEM, names, peers, pool, problems, spec } from "./fixture";

/** Problems of this storage, without warnings about what stops if a peer is lost. */
const found = (storage: StorageInput, count = 5): string[] =>
  problems({ peers: peers(count), storage }).filter((line) => !/^warning (storage\.pools|peers)/.test(line));

const wide = (first: number, last: number, drivesPerPeer = 4): PoolInput => ({
  peers: names(first, last),
  drivesPerPeer,
});
const hostPools = (count: number, drivesPerPeer: number): PoolInput[] =>
  names(1, count).map((name) => ({ peers: [name], drivesPerPeer }));
const mounted = (...mountPoints: string[]): StorageInput => ({
  pools: [{ peers: names(1, 3), mountPoints }],
});

describe("kind of storage", () => {
  test("refuses a cluster with neither pools nor S3, or with both", () => {
    const none = "error storage: the cluster has no object storage; give it a MinIO pool or an S3 endpoint";
    expect([found({}), found({ pools: [] })]).toEqual([[none], [none]]);
    expect(found({ ...pool(names(1, 3)), s3: { endpoint: "https://s3.example" } })).toEqual([
      "error storage: the cluster has both MinIO pools and an S3 endpoint; choose one",
    ]);
  });

  test("checks the bucket's name for both", () => {
    for (const where of [pool(names(1, 3)), { s3: { endpoint: "https://s3.example" } }]) {
      expect(found({ ...where, bucket: "A" })).toEqual([
        expect.stringMatching(/^error storage\.bucket: "A"/),
      ]);
    }
  });
});

describe("several pools", () => {
  test.each<[string, StorageInput]>([
    ["a wide pool and a later one", { pools: [wide(1, 3), wide(4, 5)] }],
    ["a pool for each host", { pools: hostPools(5, 2) }],
    ["a wide pool and a later one of a single host", { pools: [wide(1, 4), wide(5, 5, 8)] }],
    ["a later pool with more drives", { pools: [wide(1, 3), wide(4, 5, 8)] }],
  ])("accepts %s", (_title, storage) => {
    expect(found(storage)).toEqual([]);
  });

  test("refuses a peer that is in two of them", () => {
    expect(found({ pools: [wide(1, 3), wide(3, 5)] })).toEqual([
      'error storage.pools[1].peers[0]: "peer-3" is in pool 1 already; name each peer once',
    ]);
  });

  test("refuses a pool without peers and drives", () => {
    expect(found({ pools: [wide(1, 3), { peers: [] }] })).toEqual([
      "error storage.pools[1].peers: a pool needs peers; name one or more",
      "error storage.pools[1].drivesPerPeer: a pool needs drives; specify how many each peer has, or where they are mounted (mountPoints)",
    ]);
  });

  test("refuses pools with a single drive", () => {
    expect(found({ pools: hostPools(2, 1) }, 3)).toEqual(
      [0, 1].map(
        (i) =>
          `error storage.pools[${i}].drivesPerPeer: if there are several pools, each needs at least 2 drives; give this one more`,
      ),
    );
  });

  test("accepts a pool of one host next to a wide one whose host names aren't numbered", () => {
    const named = ["red", "green", "blue", "db-1"].map((name, i) => ({
      name,
      address: `198.18.0.${11 + i}`,
    }));
    const storage = {
      pools: [
        { peers: ["red", "green", "blue"], drivesPerPeer: 4 },
        { peers: ["db-1"], drivesPerPeer: 8 },
      ],
    };
    const queue = { pulsarSingleton: { host: "red" } };
    expect(problems({ peers: named, storage, queue }).filter((line) => line.startsWith("error"))).toEqual([]);
  });

  test("the first pool decides the parity, which must fit all pools", () => {
    expect(found({ pools: [wide(1, 3), wide(4, 5, 1)] })).toEqual([
      "error storage.pools[1].drivesPerPeer: parity 4 is more than half of an erasure set of 2 drives; at most 1 fits: parity is that of the first pool; give this pool more drives, or set storage.parity",
    ]);
    expect(found({ pools: [wide(1, 3), wide(4, 5, 1)], parity: 1 })).toEqual([]);
    expect(found({ pools: [wide(1, 3), wide(4, 5)], parity: 5 })).toEqual([
      "error storage.parity: parity 5 is more than half of an erasure set of 8 drives; at most 4 fits",
    ]);
    expect(found({ ...pool(names(1, 3)), parity: 9 })).toEqual([
      "error storage.parity: 9 is not an integer from 0 to 8",
    ]);
  });

  test("warns about each pool that can't lose a peer", () => {
    const warned = problems({
      peers: peers(5),
      storage: { pools: [wide(1, 3), wide(4, 4, 8), wide(5, 5, 8)] },
    });
    expect(warned).toEqual(
      [
        [1, 4],
        [2, 5],
      ].map(
        ([i, n]) =>
          `warning storage.pools[${i}]: reads and writes of the whole cluster stop when "peer-${n}" is lost, because it is a pool on its own; a wide pool of at least 3 peers survives that`,
      ),
    );
  });

  test("refuses a pool that MinIO can't divide into sets, and suggests a number of drives", () => {
    expect(found({ pools: [wide(1, 1, 17)] }, 1)).toEqual([
      "error storage.pools[0].drivesPerPeer: MinIO cannot divide 1 hosts x 17 drives evenly into sets of 2 to 16 drives; give each host 16 drives",
    ]);
  });

  test("poolWith finds the pool of a peer", () => {
    const compiled = spec({ peers: peers(5), storage: { pools: [wide(1, 3), wide(4, 4, 8)] } });
    expect(poolWith(compiled, "peer-4")?.drivesPerPeer).toBe(8);
    expect(poolWith(compiled, "peer-5")).toBeUndefined();
    expect(poolPeers(compiled.storage as MinioStorage)).toEqual(names(1, 4));
    expect(poolsAreRanges(compiled)).toBe(true);
  });
});

describe("mount points", () => {
  test("have one drive each, in our own folder", () => {
    const compiled = spec({ storage: mounted("/mnt/a", "/mnt/b") });
    const [first] = (compiled.storage as MinioStorage).pools;
    expect(first!.drivesPerPeer).toBe(2);
    expect(driveDirs(compiled, first!)).toEqual(["/mnt/a/milvus-onprem", "/mnt/b/milvus-onprem"]);
  });

  test.each<[string, StorageInput, string[]]>([
    [
      "a different number of drives",
      { pools: [{ peers: names(1, 3), mountPoints: ["/mnt/a"], drivesPerPeer: 4 }] },
      [
        "error storage.pools[0].drivesPerPeer: 4 is not the number of mount points, which is 1; leave drivesPerPeer out",
      ],
    ],
    [
      "a relative path",
      mounted("mnt/a"),
      ['error storage.pools[0].mountPoints[0]: "mnt/a" is not an absolute path; start it with "/"'],
    ],
    [
      "one inside another",
      mounted("/mnt/a", "/mnt/a/b"),
      [
        "error storage.pools[0].mountPoints[1]: /mnt/a/b and /mnt/a (storage.pools[0].mountPoints[0]) overlap; use separate directories",
      ],
    ],
    [
      "one named twice",
      mounted("/mnt/a", "/mnt/a"),
      [
        "error storage.pools[0].mountPoints[1]: /mnt/a and /mnt/a (storage.pools[0].mountPoints[0]) overlap; use separate directories",
      ],
    ],
    [
      "one below the data root",
      mounted("/var/lib/milvus-onprem/disk1"),
      [
        "error storage.pools[0].mountPoints[0]: /var/lib/milvus-onprem/disk1 and /var/lib/milvus-onprem (dataRoot) overlap; use separate directories",
      ],
    ],
    ["paths that only begin the same", mounted("/mnt/a", "/mnt/ab"), []],
    [
      "an invalid size of a drive",
      { pools: [{ ...wide(1, 3), driveGib: 0.5 }] },
      ["error storage.pools[0].driveGib: 0.5 is not an integer from 1 to 65536"],
    ],
  ])("%s", (_title, storage, expected) => {
    expect(found(storage)).toEqual(expected);
  });

  test("can be the same in two pools, because each host is only in one", () => {
    const storage = {
      pools: [
        { peers: names(1, 3), mountPoints: ["/mnt/a", "/mnt/b"] },
        { peers: names(4, 5), mountPoints: ["/mnt/a", "/mnt/c", "/mnt/d", "/mnt/e"] },
      ],
    };
    expect(found(storage)).toEqual([]);
    const compiled = spec({ peers: peers(5), storage, dataDirs: { etcd: "/mnt/etcd", pulsar: "/mnt/log" } });
    expect(mountPointsOf(compiled, "peer-1")).toEqual(["/mnt/a", "/mnt/b"]);
    expect(dataPathsOutside(compiled, "peer-1")).toEqual([
      "/mnt/etcd",
      "/mnt/a/milvus-onprem",
      "/mnt/b/milvus-onprem",
    ]);
    expect(dataPathsOutside(compiled, "peer-2")).toContain("/mnt/log");
  });
});

describe("S3", () => {
  const s3 = (overrides: Partial<S3Settings> = {}): StorageInput => ({
    s3: { endpoint: "https://s3.example", ...overrides },
  });

  test("only needs an endpoint", () => {
    expect(found(s3())).toEqual([]);
    expect(spec({ storage: s3() }).storage).toEqual({
      kind: "s3",
      host: "s3.example",
      port: 443,
      tls: true,
      bucket: "milvus-bucket",
      rootPath: "files",
      pathStyle: true,
      auth: "keys",
      provider: "aws",
    });
  });

  test("settings replace their defaults", () => {
    const given = s3({ endpoint: "http://[fd00::9]:9000/", region: "r", pathStyle: false, auth: "iam" });
    expect(storageSpec({ ...given, bucket: "abc" })).toMatchObject({
      host: "fd00::9",
      port: 9000,
      tls: false,
      bucket: "abc",
      region: "r",
      pathStyle: false,
      auth: "iam",
    });
  });

  test.each<[string, StorageInput, string[]]>([
    [
      "no endpoint",
      s3({ endpoint: "s3.example" }),
      [
        'error storage.s3.endpoint: "s3.example" is not an endpoint; an example is "https://s3.eu-central-1.amazonaws.com"',
      ],
    ],
    [
      "a bucket in the endpoint",
      s3({ endpoint: "https://s3.example/bucket" }),
      [expect.stringMatching(/^error storage\.s3\.endpoint: .* is not an endpoint/) as string],
    ],
    [
      "an invalid port",
      s3({ endpoint: "https://s3.example:99999" }),
      ["error storage.s3.endpoint: 99999 is not a valid port: use an integer from 1 to 65535"],
    ],
    [
      "no TLS",
      s3({ endpoint: "http://s3.example" }),
      [
        "warning storage.s3.endpoint: objects and credentials are sent unencrypted to an http:// endpoint; use https://",
      ],
    ],
    [
      "unknown values of auth and provider",
      s3({ auth: "role" as "iam", provider: "azure" as "aws" }),
      [
        'error storage.s3.auth: "role" is not one of "keys", "iam"',
        'error storage.s3.provider: "azure" is not one of "aws", "gcp", "aliyun"',
      ],
    ],
    [
      "a prefix that starts with a slash",
      s3({ rootPath: "/files" }),
      [
        'error storage.s3.rootPath: "/files" is not a valid prefix: use letters, digits and "._-", with "/" in between',
      ],
    ],
    [
      "a private key instead of a CA",
      s3({ caPem: CA_PEM.replaceAll("CERTIFICATE", "PRIVATE KEY") }),
      ["error storage.s3.caPem: it holds a private key; give the certificate alone"],
    ],
    [
      "a file name instead of a CA",
      s3({ caPem: "ca.crt" }),
      ["error storage.s3.caPem: it is not a certificate in PEM"],
    ],
    [
      "parity",
      { ...s3(), parity: 2 },
      ["error storage.parity: parity only applies to the cluster's own MinIO; remove it"],
    ],
  ])("%s", (_title, storage, expected) => {
    expect(found(storage)).toEqual(expected);
  });

  test.each([
    ["https://s3.example", { host: "s3.example", port: 443, tls: true }],
    ["http://198.18.0.9", { host: "198.18.0.9", port: 80, tls: false }],
    ["https://[fd00::9]:9000", { host: "fd00::9", port: 9000, tls: true }],
    ["https://user@s3.example", undefined],
    ["ftp://s3.example", undefined],
    ["https://s3.example?x", undefined],
  ])("endpoint %s", (url, endpoint) => {
    expect(parseEndpoint(url)).toEqual(endpoint);
  });
});

describe("facts of a pool", () => {
  const facts = (storage: StorageInput, count = 5): ReturnType<typeof poolFacts> => {
    const compiled = spec({ peers: peers(count), storage });
    return poolFacts(compiled, compiled.storage as MinioStorage);
  };

  test("say how many drives may be lost, and the capacity if the drives' size is known", () => {
    expect(facts({ pools: [{ ...wide(1, 3), driveGib: 100 }] })[0]).toMatchObject({
      sets: 1,
      setSize: 12,
      parity: 4,
      drivesLostForReads: 4,
      drivesLostForWrites: 4,
      rawGib: 1200,
      usableGib: 800,
    });
    expect(facts({ pools: [wide(1, 2, 2)] }, 2)[0]).toMatchObject({
      drivesLostForReads: 2,
      drivesLostForWrites: 1,
      hostsLostForReads: 1,
      hostsLostForWrites: 0,
    });
  });

  test("have no capacity without a drive size, and round it down to whole GiB", () => {
    expect(facts({ pools: [wide(1, 3)] })[0]).not.toHaveProperty("rawGib");
    expect(facts({ pools: [{ ...wide(1, 3, 1), driveGib: 7 }] })[0]).toMatchObject({
      rawGib: 21,
      usableGib: 14,
    });
    expect(facts({ pools: [{ ...wide(1, 5, 1), driveGib: 7 }] })[0]).toMatchObject({
      rawGib: 35,
      usableGib: 21,
    });
  });

  test("a later pool has the first one's parity, not its own default", () => {
    const [first, later] = facts({ pools: [wide(1, 3, 1), wide(4, 5, 4)] });
    expect([first!.parity, later!.parity, later!.setSize]).toEqual([1, 1, 8]);
  });
});
