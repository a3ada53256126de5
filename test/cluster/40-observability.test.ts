/** The console, Prometheus, Alertmanager and support bundles, on the shared cluster with its firewall on. Its power cut is the only one in CI, so clients observe it, too. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { strFromU8, unzipSync } from "fflate";
import type { Browser, Page } from "playwright-core";
import type { Lab } from "../../lab";
import { run } from "../../lab/run";
import { MILVUS_KEY, PEER_KEY } from "../../lib/cluster/paths";
import { ROOT } from "../../tools/exec";
import { launchChromium, newPage, screenshot } from "../support/browser";
import { Daemons } from "../support/daemons";
import type { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { leadOn } from "../support/leading";
import { incompleteObjects } from "../support/mc";
import { observeSurvivors, type OutageObserver } from "../support/outage-observers";
import { onPeer, statusOf, untilHealthy } from "../support/peers";
import { type ManagedAlert, Monitoring } from "../support/prometheus";
import { type SharedCluster, sharedCluster } from "../support/shared-cluster";
import { moveTo, observeVirtualIp } from "../support/virtual-ip";

jest.setTimeout(15 * 60_000);

const CLI = join(ROOT, "dist/milvus-onprem");

let cluster: SharedCluster;
let lab: Lab;
let deployment: Deployment;
let dir: string;
let monitoring: Monitoring;
let browser: Browser;
let page: Page;
const tunnels: ChildProcess[] = [];

beforeAll(async () => {
  cluster = await sharedCluster({}, "2.3.5");
  ({ lab, deployment } = cluster);
  // Before the console opens, because this restarts daemons.
  await moveTo(lab, lab.vm(3));
  dir = mkdtempSync(join(tmpdir(), "observability-"));
  await run(CLI, ["monitoring", "export", "--to", dir, ...ssh()]);
  monitoring = new Monitoring(dir);
  [browser] = await Promise.all([launchChromium(), monitoring.start()]);
  page = await openConsole();
});
afterAll(async () => {
  monitoring?.stop();
  for (const tunnel of tunnels) tunnel.kill();
  await browser?.close();
  rmSync(dir, { recursive: true, force: true });
});

/** As Docker lists them. */
async function componentsOn(n: number): Promise<string[]> {
  const format = `'{{.Label "com.docker.compose.service"}}'`;
  const listed = await onPeer(
    lab,
    n,
    `docker ps --filter label=com.docker.compose.project=milvus --format ${format}`,
  );
  return ["daemon", ...listed.split("\n")];
}

function ssh(): string[] {
  const { user, address, privateKeyFile, hostKey } = lab.vm(1);
  return ["--ssh", `${user}@${address}`, "--identity-file", privateKeyFile, "--host-key", hostKey];
}

async function openConsole(): Promise<Page> {
  const tunnel = spawn(CLI, ["console", ...ssh()], { stdio: ["ignore", "pipe", "ignore"] });
  tunnels.push(tunnel);
  const signal = AbortSignal.timeout(60_000);
  const [link] = (await once(createInterface(tunnel.stdout), "line", { signal })) as [string];
  expect(link).toMatch(/^https:\/\/127\.0\.0\.1:/);
  const opened = await newPage(browser);
  opened.on("dialog", (dialog) => dialog.accept());
  await opened.goto(link);
  await opened.getByRole("region", { name: "Health" }).waitFor();
  return opened;
}

const sees = (text: string | RegExp, timeout = 30_000): Promise<void> =>
  page.getByText(text).first().waitFor({ timeout });
const open = (name: string): Promise<void> => page.getByRole("navigation").getByText(name).click();
const alertNamed = async (name: string): Promise<ManagedAlert | undefined> =>
  (await monitoring.alerts()).find(({ labels }) => labels.alertname === name);

/** The bundle's files. It must not have any secret of the cluster, nor a part of a key. */
async function diagnose(name: string): Promise<Record<string, string>> {
  const file = join(dir, `${name}.zip`);
  await run(CLI, ["diagnose", "--since", "2h", "--file", file, ...ssh()]);
  const files = Object.entries(unzipSync(readFileSync(file))).map(
    ([path, bytes]) => [path, strFromU8(bytes)] as const,
  );
  const made = deployment.attributes("milvus_credentials");
  const open = ["id", "cluster_name", "ca_cert_pem", "token_generation", "secrets_generation"];
  const secrets = [
    ...Object.entries(made).flatMap(([key, value]) => (open.includes(key) ? [] : [value as string])),
    readFileSync(join(dir, "token"), "utf8"),
    await onPeer(lab, 1, `cat ${PEER_KEY} ${MILVUS_KEY}`),
  ].flatMap((secret) => secret.split("\n").filter((line) => line.length > 12 && !line.startsWith("-----")));
  expect(secrets.length).toBeGreaterThan(12);
  const forms = secrets.flatMap((s) => [
    s,
    encodeURIComponent(s),
    Buffer.from(s).toString("base64").slice(0, -4),
  ]);
  expect(files.filter(([, text]) => forms.some((form) => text.includes(form))).map(([path]) => path)).toEqual(
    [],
  );
  return Object.fromEntries(files);
}

test("the exported token is the one that a program gets", () => {
  expect(readFileSync(join(dir, "token"), "utf8")).toBe(deployment.attributes("milvus_cluster").read_token);
});

test("a follower's console runs a smoke test", async () => {
  await sees("Clients can read and write");
  if ((await onPeer(lab, 1, "milvus-onprem status")).match(/^leader +peer-1 /m))
    await onPeer(lab, 1, "milvus-onprem step-down");
  await open("Jobs");
  await page.getByRole("button", { name: "Start smoke test" }).click();
  await page.getByRole("log").getByText("succeeded").waitFor({ timeout: 180_000 });
});

test("the console follows the log of another peer", async () => {
  await open("Logs");
  await page.getByLabel("Peer").selectOption("peer-3");
  await page.getByLabel("Component").selectOption("nginx");
  await onPeer(lab, 3, "docker exec milvus-nginx sh -c 'echo \"<b>a new line</b>\" > /proc/1/fd/1'");
  await sees("<b>a new line</b>");
  await open("Overview");
});

test("all targets are up", async () => {
  const expected = (await Promise.all([1, 2, 3].map(componentsOn))).flatMap((names, i) =>
    names.filter((name) => !["nginx", "pulsar"].includes(name)).map((name) => `peer-${i + 1} ${name} up`),
  );
  const found = async (): Promise<string[]> =>
    (await monitoring.targets()).map(({ labels, health, lastError }) =>
      `${labels.instance} ${labels.component ?? "daemon"} ${health} ${lastError}`.trim(),
    );
  await eventually(
    "all were scraped",
    90_000,
    async () => (await found()).filter((t) => !t.endsWith("unknown")).length >= expected.length,
  );
  expect((await found()).sort()).toEqual(expected.sort());
});

test("every panel's query returns data", async () => {
  const { name } = deployment.attributes("milvus_cluster") as { name: string };
  const queries = readdirSync(dir)
    .filter((file) => file.startsWith("dashboard-"))
    .flatMap(
      (file) =>
        (JSON.parse(readFileSync(join(dir, file), "utf8")) as { panels: { targets?: { expr: string }[] }[] })
          .panels,
    )
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll("$cluster", name).replaceAll("$__rate_interval", "5m"));
  expect(queries.length).toBeGreaterThan(20);
  let empty = queries;
  await eventually(
    "every query has data",
    60_000,
    async () => {
      const results = await Promise.all(empty.map((query) => monitoring.query(query)));
      empty = empty.filter((_, i) => !results[i]!.some(Number.isFinite));
      if (empty.length > 0) throw new Error(`no data for ${empty.join(" and ")}`);
      return true;
    },
    3_000,
  );
});

test("a bundle has every peer's logs, and no secret even if a component logs one", async () => {
  const password = deployment.attributes("milvus_credentials").milvus_root_password as string;
  await lab.exec(lab.vm(2), "docker exec -i milvus-nginx sh -c 'cat > /proc/1/fd/1'", {
    input: `leaked ${password}\n`,
  });
  const files = await diagnose("healthy");
  expect(JSON.parse(files["missing.json"]!)).toEqual([]);
  for (const n of [1, 2, 3]) {
    for (const name of await componentsOn(n))
      expect(Object.keys(files)).toContain(`peers/peer-${n}/${name}.log`);
    expect(JSON.parse(files[`peers/peer-${n}/host.json`]!)).toMatchObject({
      engine: { ServerVersion: expect.any(String) },
    });
  }
  expect(files["peers/peer-2/nginx.log"]).toContain("leaked [secret]");
  await sleep(3_000);
  const recent = await new Daemons(lab, deployment)
    .of(lab.vm(1))
    .logs("nginx", { peer: "peer-2", sinceSeconds: 1 });
  expect((await recent.toArray()).join("")).not.toContain("leaked");
  expect(
    Object.entries(files).some(([path, text]) => path.startsWith("jobs/") && text.includes("succeeded")),
  ).toBe(true);
});

describe("a VM that leads everything and has the virtual IP loses power", () => {
  let survivors: OutageObserver;
  let virtualIp: OutageObserver;
  let failovers: Record<"survivors" | "virtualIp", Promise<void>>;
  let returnedAt: number;

  beforeAll(async () => {
    await leadOn(lab, lab.vm(3));
    [survivors, virtualIp] = await Promise.all([
      observeSurvivors(cluster, lab.vm(3)),
      observeVirtualIp(cluster, lab.vm(3)),
    ]);
  });

  test("it shows in the console within 10 s", async () => {
    await sees("Clients can read and write");
    await screenshot(page, "lab-healthy");
    const start = Date.now();
    const killed = lab.kill(lab.vm(3));
    failovers = { survivors: killed.then(survivors.during), virtualIp: killed.then(virtualIp.during) };
    void Promise.allSettled(Object.values(failovers)); // the next two tests report them
    await Promise.all([killed, sees("peer-3 is unreachable", 10_000)]);
    console.log(`the console showed it after ${Date.now() - start} ms`);
  });

  test("reads and writes continue through the other load balancers", () => failovers.survivors);

  test("another peer takes the virtual IP", () => failovers.virtualIp);

  test("the cluster is degraded, and the alert reaches Alertmanager", async () => {
    const { health, peers } = await statusOf(lab, lab.vm(1));
    expect([health, peers.map(({ reachable }) => reachable)]).toEqual(["degraded", [true, true, false]]);
    await eventually(
      "the alert fires",
      120_000,
      async () => (await alertNamed("MilvusPeerDown")) !== undefined,
      2_000,
    );
    expect(await alertNamed("MilvusPeerDown")).toMatchObject({
      labels: { node: "peer-3", severity: "critical" },
      annotations: { runbook_url: expect.stringMatching(/\.1[12]:19500\/#\/runbook\/MilvusPeerDown$/) },
    });
    await sees("If the VM is permanently lost");
    await screenshot(page, "lab-degraded");
  });

  test("when it is back, `wait` returns only after MinIO has rebuilt every object", async () => {
    await lab.start(lab.vm(3));
    returnedAt = Date.now();
    expect(await onPeer(lab, 1, "milvus-onprem wait --timeout 5m 2>&1", 330_000)).toContain(
      "MinIO hasn't healed peer-3 yet",
    );
    expect((await statusOf(lab, lab.vm(1))).tolerance).toEqual({ etcd: 1, reads: 1, writes: 1 });
    expect(await incompleteObjects(lab)).toBe(0);
  });

  test("no acknowledged row is lost, and nothing has restarted on the other VMs", () =>
    survivors.after(returnedAt));

  test("pymilvus has lost no row, and the virtual IP was never on two VMs", () =>
    virtualIp.after(returnedAt));

  test("the alert resolves, and the timeline has both", async () => {
    await eventually(
      "the alert resolves",
      120_000,
      async () => (await alertNamed("MilvusPeerDown")) === undefined,
      2_000,
    );
    await open("Events");
    await sees(/peer-3 .* responds again/);
    await sees("block peer-3");
    await screenshot(page, "lab-events");
  });
});

test("without a quorum, a new console and a bundle still work", async () => {
  await open("Overview");
  await lab.partition(lab.vm(3));
  await onPeer(lab, 2, "docker pause milvus-etcd");
  try {
    await sees("There is no leader", 60_000);
    await page.close();
    page = await openConsole();
    await sees("Clients can't read or write", 60_000);
    await screenshot(page, "lab-down");
    const files = await diagnose("down");
    expect(files["missing.json"]).toContain("peers/peer-3/");
    expect(files["events.json"]).toContain("PEER_DOWN_ALERT");
    expect(files["jobs.json"]).toContain("smoke");
    expect(files["spec.json"]).toContain("peer-3");
    for (const n of [1, 2]) expect(files[`peers/peer-${n}/daemon.log`]).toContain('"level"');
  } finally {
    await onPeer(lab, 2, "docker unpause milvus-etcd");
    await lab.heal(lab.vm(3));
  }
  await untilHealthy(lab, lab.vm(1));
});
