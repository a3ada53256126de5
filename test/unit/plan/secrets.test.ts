import { renderAll } from "../../../lib/render";
import { spec } from "../cluster/fixture";
import {
  ALL,
  change,
  ON_ALL,
  restarted,
  ROLES,
  titles,
  UNFINISHED,
  warned,
  work,
  type Overrides,
} from "./change-support";

const NEW: Overrides = { secretsGeneration: 2 };
const ROOT =
  `warning : "rotate Milvus' root password, and remove Milvus' old user from MinIO": ` +
  "root logins to Milvus with the old password are rejected from then on; other users are unaffected";
const EXCHANGED = [`grant ${ON_ALL}`, `restart minio ${ON_ALL}`, ...ROLES.map(restarted), `revoke ${ON_ALL}`];

test("new secrets are added before the roles restart, and the old ones revoked after that", () => {
  const found = change({}, NEW);
  expect(work(found)).toEqual(EXCHANGED);
  expect(warned(found)).toEqual([ROOT]);
  expect(titles(found)).toContain("grant Milvus' new MinIO user access to its bucket, alongside the old one");
  expect(found.steps.find(({ name }) => name === "restart querynode")!.why).toEqual([
    "minio.accessKeyID: (sensitive) → (sensitive, generation 2)",
    "minio.secretAccessKey: (sensitive) → (sensitive, generation 2)",
  ]);
});

test("a replacement of secrets that stopped halfway resumes, or is undone, with the same steps", () => {
  for (const found of [change({}, NEW, NEW), change({}, {}, NEW)]) {
    expect(work(found)).toEqual(EXCHANGED);
    expect(warned(found)).toEqual([UNFINISHED, ROOT]);
  }
});

test("without authentication and with an external store there is nothing to grant or revoke", () => {
  const elsewhere: Overrides = {
    storage: { s3: { endpoint: "https://s3.example" }, bucket: "vectors" },
    security: { authentication: false },
  };
  expect(work(change(elsewhere, { ...elsewhere, ...NEW }))).toEqual([]);
});

const S3: Overrides = { storage: { s3: { endpoint: "https://s3.example" }, bucket: "vectors" } };

test("new keys of an external store restart only the roles that read them", () => {
  const found = change(S3, { ...S3, outsideSecrets: "1a2b3c4d" });
  expect(work(found)).toEqual(ROLES.map(restarted));
  expect(warned(found)).toEqual([]);
});

test("each generation of secrets changes the containers' fingerprints, except the first", () => {
  const text = (o: Overrides): string => JSON.stringify(renderAll(spec(o)));
  expect(text({ secretsGeneration: 1 })).toBe(text({}));
  expect(text(NEW)).not.toBe(text({ secretsGeneration: 3 }));
});

describe("backups", () => {
  const at = (bucket: string): Overrides => ({
    backups: { target: { s3: { endpoint: "https://s3.example", bucket } } },
  });
  const reach = (found: ReturnType<typeof change>) => found.steps.find(({ name }) => name === "reach");

  test("a new target is tested from every peer, and the plan says what happens to the old backups", () => {
    const found = change(at("one"), at("two"));
    expect(work(found)).toEqual([`reach ${ON_ALL}`]);
    expect(reach(found)).toMatchObject({
      title: `write to two/vectors at s3.example:443, read and delete there, from ${ALL}`,
      why: ["backups.target: one/vectors at s3.example:443 → two/vectors at s3.example:443"],
    });
    expect(warned(found)).toEqual([
      "warning backups.target: backups are created in two/vectors at s3.example:443 from then on. Those in one/vectors at " +
        "s3.example:443 stay there, and nothing lists or deletes them any more: to migrate one, run export-backup before the change and " +
        "import-backup after it",
    ]);
  });

  test("undoing an unfinished change of the target tests the old one again", () => {
    expect(reach(change(at("one"), at("one"), at("two")))!.title).toMatch("write to one/");
  });

  test("new keys are tested from every peer, and restart nothing", () => {
    for (const base of [{}, S3]) {
      const found = change({ ...base, ...at("one") }, { ...base, ...at("one"), backupSecrets: "1a2b3c4d" });
      expect(work(found)).toEqual([`reach ${ON_ALL}`]);
      expect(reach(found)!.why).toEqual(["backups.target: its keys, or how it is reached"]);
      expect(warned(found)).toEqual([]);
    }
  });

  test("turning encryption off has a warning that old backups can't be read any more", () => {
    const [age, none] = [
      { ...at("one"), backups: { ...at("one").backups, encryption: "age" as const } },
      at("one"),
    ];
    expect(warned(change(age, none))).toEqual([
      expect.stringMatching("^warning backups.encryption: .* can't be read any more"),
    ]);
    expect(warned(change(none, age))).toEqual([]);
  });

  test("going back to the cluster's own bucket needs no test of a target", () => {
    const found = change(at("one"), { backupSecrets: "1a2b3c4d" });
    expect(found.steps.map(({ kind }) => kind)).toEqual(["check", "verify", "commit"]);
    expect(warned(found).join()).toContain("backups are created in the cluster's own bucket from then on");
  });

  test("a new schedule is only recorded", () => {
    const { target } = at("one").backups!;
    const found = change(at("one"), { backups: { target, schedule: "0 3 * * *" } });
    expect(found.steps.map(({ kind }) => kind)).toEqual(["commit"]);
  });
});
