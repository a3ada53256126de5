import { type MilvusObjects, moveUnknownSegments } from "../../../lib/backups/log-segments";
import { logKeys } from "../../support/woodpecker-metadata";

/** Objects in memory. Each one's content is the path that it was written to. */
class Objects implements MilvusObjects {
  readonly name = "bucket test";
  readonly files = new Map<string, string>();
  /** How many copies and removals succeed before the store fails. */
  allowed = Infinity;

  constructor(...paths: string[]) {
    for (const path of paths) this.files.set(path, path);
  }

  async *list(prefix: string) {
    for (const [path, content] of [...this.files])
      if (path.startsWith(prefix)) yield { path, bytes: content.length };
  }

  async copy(from: string, to: string): Promise<void> {
    this.count();
    this.files.set(to, this.files.get(from)!);
  }

  async remove(path: string): Promise<"gone"> {
    this.count();
    this.files.delete(path);
    return "gone";
  }

  get paths(): string[] {
    return [...this.files.keys()].sort();
  }

  private count(): void {
    if (this.allowed-- <= 0) throw new Error("connection lost");
  }
}

type Keys = ReturnType<typeof logKeys>;

function move(objects: Objects, keys: Keys, name = "first") {
  const bytes = async (prefix: string) =>
    keys.filter(({ key }) => key.startsWith(prefix)).map((entry) => ({ ...entry, modRevision: "1" }));
  return moveUnknownSegments({ store: { bytes }, objects, name, signal: new AbortController().signal });
}

test.each(["woodpecker", "by-dev/woodpecker"])(
  "moves unknown segments and unknown logs, and nothing else, with keys below %s",
  async (prefix) => {
    // Segment 1/1 was open in the snapshot, and has been finished since.
    const kept = ["insert_log/1/2/3", "wp/1/0/m_0.blk", "wp/1/1/footer.blk", "wp/200/7/0.blk", "wp/check"];
    const unknown = ["1/10/0.blk", "1/2/0.blk", "1/2/footer.blk", "2/0/write.lock", "3/0/0.blk"];
    const objects = new Objects(...kept, ...unknown.map((path) => `wp/${path}`));
    const lock = { key: `${prefix}/logs/by-dev-rootcoord-dml_0/lock/5f`, value: Buffer.alloc(0) };
    const keys = [
      ...logKeys(1, [0, 1], prefix),
      ...logKeys(2, [], prefix),
      ...logKeys(200, [7], prefix),
      lock,
    ];
    expect(await move(objects, keys)).toEqual({ segments: 4, bytes: 71, folder: "wp-moved/first" });
    expect(objects.paths).toEqual([...kept, ...unknown.map((path) => `wp-moved/first/${path}`)].sort());
    expect((await move(objects, keys, "second")).segments).toBe(0);
  },
);

test("keeps a segment that a running Milvus creates meanwhile", async () => {
  const [objects, keys] = [new Objects("wp/1/0/0.blk"), logKeys(1, [0])];
  const list = objects.list.bind(objects);
  objects.list = (prefix) => {
    if (prefix !== "wp/") return list(prefix);
    keys.push(...logKeys(1, [1]));
    objects.files.set("wp/1/1/0.blk", "new");
    return list(prefix);
  };
  expect((await move(objects, keys)).segments).toBe(0);
});

test.each([0, 1, 2, 3, 4, 5, 6, 7])(
  "after an interruption at request %i and a second run, each segment is complete in one folder",
  async (allowed) => {
    const segments = ["1/1", "1/2"].map((id) => [`${id}/0.blk`, `${id}/footer.blk`]);
    const objects = new Objects("wp/1/0/0.blk", ...segments.flat().map((path) => `wp/${path}`));
    objects.allowed = allowed;
    await expect(move(objects, logKeys(1, [0]))).rejects.toThrow("connection lost");
    objects.allowed = Infinity;
    await move(objects, logKeys(1, [0]), "second");
    expect(objects.paths.filter((path) => path.startsWith("wp/"))).toEqual(["wp/1/0/0.blk"]);
    const isIn = (name: string, files: string[]): boolean =>
      files.every((file) => objects.files.get(`wp-moved/${name}/${file}`) === `wp/${file}`);
    expect(segments.map((files) => isIn("first", files) || isIn("second", files))).toEqual([true, true]);
  },
);

test("removes nothing if the store acknowledges a copy that it hasn't made", async () => {
  const objects = new Objects("wp/1/1/0.blk");
  objects.copy = async () => undefined;
  await expect(move(objects, logKeys(1, [0]))).rejects.toThrow(/wp-moved\/first\/1\/1\/0.blk is missing/);
  expect(objects.paths).toEqual(["wp/1/1/0.blk"]);
});

test("never overwrites segments that were moved earlier", async () => {
  const objects = new Objects("wp/1/1/0.blk", "wp-moved/first/1/1/0.blk");
  await expect(move(objects, logKeys(1, [0]))).rejects.toThrow(/must not be overwritten/);
  expect(objects.files.get("wp-moved/first/1/1/0.blk")).toBe("wp-moved/first/1/1/0.blk");
});

test("moves nothing if it can't read the id of a log", async () => {
  const objects = new Objects("wp/1/0/0.blk");
  const [log, segment] = logKeys(1, [0]);
  const keys = [{ ...log!, value: Buffer.from("{}") }, segment!];
  await expect(move(objects, keys)).rejects.toThrow(/can't read the id .*dml_0 in etcd/);
  expect(objects.paths).toEqual(["wp/1/0/0.blk"]);
});
