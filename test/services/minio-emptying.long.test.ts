/** Empties a pool of a real MinIO, and tests what our code assumes about that. */
import type { ClusterSecrets } from "../../lib/cluster/secrets";
import type { ChangeContext } from "../../lib/daemon/jobs/converge/context";
import { emptied, MinioPool } from "../../lib/daemon/jobs/converge/pool";
import { MinioClient } from "../../lib/minio/client";
import { MinioPools } from "../support/minio-pools";

jest.setTimeout(4 * 60_000);

const SECRETS = { minioRootUser: "root-of-minio", minioRootPassword: "root/secret+5b1f" } as ClusterSecrets;
const [A, B] = ["peer-1", "peer-2"] as const;
const BUCKET = "vectors";
const FIRST = keys("first", 40);

function keys(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${name}-${String(i).padStart(3, "0")}`);
}

let minio: MinioPools;
let root: MinioClient;

describe("emptying a MinIO pool", () => {
  beforeAll(async () => {
    const { minioRootUser: accessKey, minioRootPassword: secretKey } = SECRETS;
    minio = await MinioPools.start({ rootUser: accessKey, rootPassword: secretKey, bucket: BUCKET });
    root = new MinioClient(minio.http, minio.spec, { accessKey, secretKey });
    await root.call(A, { method: "PUT", path: `/${BUCKET}` });
    await put(FIRST);
  });
  afterAll(() => minio?.stop());

  /** Each contains its name, and is too large for MinIO to store it in the metadata. */
  const bodyOf = (key: string): string => key.repeat(30_000);

  async function put(all: readonly string[], via: string = A): Promise<void> {
    const puts = all.map((key) =>
      root.call(via, { method: "PUT", path: `/${BUCKET}/${key}`, body: bodyOf(key) }),
    );
    await Promise.all(puts);
  }

  async function expectThere(all: readonly string[], via: string = A): Promise<void> {
    for (const key of all)
      expect(await root.call(via, { method: "GET", path: `/${BUCKET}/${key}` })).toBe(bodyOf(key));
  }

  /** The part of a job's context that emptying a pool needs. */
  const told: string[] = [];
  const ctx = (): ChangeContext =>
    ({
      params: { from: minio.spec, to: minio.spec },
      adapters: { http: minio.http },
      secretsOf: async () => ({ cluster: SECRETS }),
      signal: new AbortController().signal,
      detail: (text: string) => void told.push(text),
      log: () => undefined,
      progress: () => undefined,
      safePoint: () => undefined,
    }) as unknown as ChangeContext;

  const pool = (peer: string) => MinioPool.of(ctx(), [peer]);

  test("a normal pool reports the number of its drives and its free space", async () => {
    const second = await pool(B);
    expect((await minio.on(B, BUCKET)).length).toBeGreaterThan(0);
    expect((await second.all()).map(({ state }) => state)).toEqual(["serving", "serving"]);
    expect(await second.offline()).toEqual([]);
    const { pools } = minio.spec.storage;
    const { held, free } = await second.room([pools[1]!], [pools[0]!]);
    expect(free).toBeGreaterThan(held);
  });

  test("a cancelled pool can be read, but not written: MinIO doesn't support that", async () => {
    const second = await pool(B);
    await second.begin();
    expect(["cancelled", "emptied"]).toContain(await second.stopped({ deadlineMs: 20_000 }));
    await expectThere(FIRST, B);
    const before = await minio.on(B, BUCKET);
    const later = keys("later", 20);
    await put(later, B);
    expect((await minio.on(B, BUCKET)).filter((key) => !before.includes(key))).toEqual([]);
  });

  test("emptying can be started again and completed; all nodes know it, and all objects are in the other pool", async () => {
    await emptied(ctx(), await pool(B), { total: 0, everyMs: 100 });
    const second = await pool(B);
    expect([(await second.status(A)).state, (await second.status(B)).state]).toEqual(["emptied", "emptied"]);
    expect(await minio.on(B, BUCKET)).toEqual([]);
    await expectThere(FIRST);
  });

  test("a second check finds nothing to do", async () => {
    told.length = 0;
    await emptied(ctx(), await pool(B), { total: 0, everyMs: 100, again: true });
    expect(told[0]).toBe("emptying pool 2 (peer-2): it has started");
    expect((await (await pool(B)).status()).objects).toBe(0);
  });

  test("MinIO starts without the pool, and has all objects", async () => {
    await minio.runWith(A);
    await expectThere([...FIRST, ...keys("later", 20)]);
    await expect((await pool(A)).all()).rejects.toThrow(
      "MinIO on peer-1 runs with 1 pools, but the current spec has 2",
    );
  });

  test("if it is added again with its old data, it takes new objects", async () => {
    await minio.runWith(A, B);
    expect((await (await pool(B)).status()).state).toBe("serving");
    await put(keys("again", 40), B);
    expect((await minio.on(B, BUCKET)).length).toBeGreaterThan(0);
    await expectThere([...FIRST, ...keys("again", 40)]);
  });
});
