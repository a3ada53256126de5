import { planChange } from "../../../lib/plan/change";
import { certificatesEnding, driftText, NOTHING, type Drift } from "../../../lib/plan/drift";
import type { Overrides } from "./change-support";
import { spec } from "../cluster/fixture";
import { CHECK, COMMIT, of, ON_ALL, titles, VERIFY, WARMER, work } from "./change-support";

const edited = (peer: string, name: string): Drift => ({
  peer,
  kind: "file",
  name,
  expected: "sha256:aaaa, mode 644",
  found: "sha256:bbbb, mode 644",
});
const container = (peer: string, name: string): Drift => ({
  peer,
  kind: "container",
  name,
  expected: "image nginx:1.28.0",
  found: "image nginx:1",
});

const fix = (drift: Drift[], after: Overrides = {}) => planChange(spec(), spec(after), undefined, drift);

test("without drift there is nothing to do", () => {
  expect(fix([]).steps).toEqual([]);
});

test("an edited nginx.conf is written again and reloaded, and no new spec is recorded", () => {
  expect(titles(fix([edited("peer-2", "nginx.conf")]))).toEqual([
    CHECK,
    "write nginx.conf on peer-2, and reload nginx",
    VERIFY,
  ]);
});

test("containers that may have read an edited file restart, on that peer only", () => {
  const steps = titles(fix([edited("peer-2", "milvus.yaml")]));
  expect(steps.slice(1, -1)).toEqual(
    ["indexnode", "querynode", "datanode", "proxy"].map(
      (role) => `restart ${role} on peer-2 (milvus.yaml is not as this release renders it)`,
    ),
  );
});

test("a changed container is recreated, and the plan shows the difference", () => {
  expect(titles(fix([container("peer-3", "nginx")]))).toEqual([
    CHECK,
    "restart nginx on peer-3 (image nginx:1 → image nginx:1.28.0)",
    VERIFY,
  ]);
});

test("expiring certificates are renewed before the roles that use them restart", () => {
  const steps = titles(fix([certificatesEnding("peer-2", "2027-03-01T00:00:00.000Z")]));
  expect(steps[1]).toBe("renew the certificates of peer-2 (valid until 2027-03-01T00:00:00.000Z)");
  expect(steps.slice(2, -1)).toEqual(
    ["indexnode", "querynode", "datanode", "proxy"].map(
      (role) => `restart ${role} on peer-2 (it reads its renewed certificate at startup)`,
    ),
  );
});

test("a role that still uses its old certificate restarts, without another renewal", () => {
  const old: Drift = { ...container("peer-2", "proxy"), kind: "certificate" };
  expect(work(fix([old]))).toEqual(["restart proxy on peer-2"]);
});

test("a coordinator that an older release left on Pulsar's host is stopped in the last step", () => {
  const left: Drift = { ...container("peer-2", "coord"), expected: NOTHING };
  expect(titles(fix([left]))).toEqual([
    CHECK,
    "stop coord on peer-2: they are drained to other peers first",
    VERIFY,
  ]);
  expect(work(fix([left], { sessionTtlSeconds: 20 })).slice(-2)).toEqual([
    `restart proxy ${ON_ALL}`,
    "stop peer-2 on peer-2",
  ]);
  const moved = fix([left], { queue: { pulsarSingleton: { host: "peer-3" } } });
  expect(work(moved).filter((line) => line.includes("peer-2 "))).toEqual([]);
  expect(work(moved).at(-1)).toBe("stop peer-3 on peer-3");
});

test("a file that no container reads is only written again", () => {
  expect(work(fix([edited("peer-1", "docker-compose.yml"), edited("peer-1", "old.conf")]))).toEqual([
    "write on peer-1",
  ]);
});

test("drift is fixed along with a change, and no container restarts twice", () => {
  const { steps } = fix([container("peer-3", "querynode")], WARMER);
  expect(work({ steps, refusals: [], warnings: [] })).toEqual([`restart querynode ${ON_ALL}`]);
  expect(steps.at(-1)!.title).toBe(COMMIT);
});

test("drift on a peer that leaves is ignored", () => {
  const leaving = planChange(spec(of(4)), spec(of(3)), undefined, [container("peer-4", "nginx")]);
  expect(work(leaving)).toEqual(work(planChange(spec(of(4)), spec(of(3)))));
});

test("drift is described in one line, without the content of files", () => {
  expect(driftText(edited("peer-2", "milvus.yaml"))).toBe(
    "peer-2: milvus.yaml: sha256:bbbb, mode 644 instead of sha256:aaaa, mode 644",
  );
  expect(driftText(container("peer-3", "nginx"))).toBe(
    "peer-3: the container of nginx: image nginx:1 instead of image nginx:1.28.0",
  );
});
