/** The console in real Chromium. test/cluster/40-observability.test.ts has it on a real cluster. */
import type { Browser, Locator, Page } from "playwright-core";
import { consoleAssets } from "../../lib/daemon/console/assets";
import { launchChromium, newPage, screenshot } from "../support/browser";
import { ConsoleServer } from "../support/console-server";
import { degraded, down, healthy, thirtyPeers } from "../support/console-statuses";

jest.setTimeout(120_000);

const HTML = "<img src=x onerror=alert(1)>";

let browser: Browser;
let server: ConsoleServer;
let page: Page;
let problems: string[];

beforeAll(async () => void (browser = await launchChromium()));
afterAll(() => browser?.close());

beforeEach(async () => {
  [server, page, problems] = [await ConsoleServer.start(), await newPage(browser), []];
  // Violations of the security policy are logged as errors, and so are the failed requests that tests cause.
  page.on(
    "console",
    (m) => m.type() === "error" && !/^Failed to load/.test(m.text()) && problems.push(m.text()),
  );
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (r) => r.url().startsWith(server.origin) || problems.push(`request for ${r.url()}`));
  page.on("dialog", (dialog) =>
    dialog.type() === "confirm" ? dialog.accept() : problems.push("a script ran"),
  );
});
afterEach(async () => {
  const images = await page.locator("img").count();
  await page.close();
  await server.close();
  expect([problems, images]).toEqual([[], 0]);
});

const sees = (text: string | RegExp, within: Page | Locator = page): Promise<void> =>
  within.getByText(text).first().waitFor({ timeout: 15_000 });
const region = (name: string): Locator => page.getByRole("region", { name });
const click = (name: string): Promise<void> => page.getByRole("button", { name }).first().click();
const open = (name: string): Promise<void> => page.getByRole("navigation").getByText(name).click();
const causes = (): Promise<string[]> => region("Health").getByRole("listitem").allTextContents();

async function logIn(): Promise<string> {
  const link = `${server.origin}/#code=${(await server.client().consoleCode()).code}`;
  await page.goto(link);
  await region("Health").waitFor();
  return link;
}

async function enter(token: string): Promise<void> {
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
}

describe("login", () => {
  test("a link works once, and its code leaves the address bar", async () => {
    const link = await logIn();
    expect(page.url()).toBe(`${server.origin}/#/overview`);
    await page.reload();
    await sees("Clients can read and write");
    await click("Log out");
    await sees("Log in to the Milvus console");
    await page.goto(link);
    await sees(/Login failed: .*already used/);
  });

  test("rejects a wrong token, and accepts the cluster's without storing it", async () => {
    await page.goto(server.origin);
    await enter(`${server.token}x`);
    await sees("Login failed");
    await screenshot(page, "login");
    await enter(server.token);
    await sees("Clients can read and write");
    expect(JSON.stringify(await page.context().storageState())).not.toContain(server.token);
    expect(await page.evaluate("document.cookie")).toBe("");
  });

  test("a read-only token shows jobs, but has no way to start one", async () => {
    await page.goto(`${server.origin}/#/jobs`);
    await enter((await server.client().readToken()).token);
    await sees("No jobs");
    await sees("read-only");
    expect(await page.getByRole("button").allTextContents()).toEqual(["Log out"]);
  });

  test("returns when the cluster's token is replaced", async () => {
    await logIn();
    server.token = "another";
    await sees("Log in to the Milvus console");
  });

  test("isn't needed for the runbook", async () => {
    await page.goto(`${server.origin}/#/runbook/MilvusEtcdFull`);
    await sees("milvus-onprem rescue nospace");
  });
});

describe("overview", () => {
  beforeEach(() => {
    server.probes = Array.from({ length: 119 }, (_, i) => ({
      atMs: Date.now() - (119 - i) * 30_000,
      latencyMs: 200 + ((i * 37) % 90),
      failures: i === 80 ? 2 : 0,
    }));
  });

  test("follows a cluster from healthy to degraded to down, and names the cause first", async () => {
    await logIn();
    await sees("1 VM", region("Can still lose"));
    await sees("slowest 289 ms, 2 failures");
    expect(await causes()).toEqual([]);
    await screenshot(page, "healthy");

    server.status = degraded();
    await sees("Degraded, but clients can read and write");
    expect((await causes())[0]).toBe("peer-1 can't reach peer-3");
    await sees("Repair the network between the two peers", region("Open alerts"));
    expect(await region("Open alerts").getByText("critical").count()).toBe(1);
    await screenshot(page, "degraded");

    server.status = down();
    await sees("Clients can't read or write");
    expect((await causes())[0]).toBe("peer-2, peer-3 are unreachable");
    await sees("This is what peer-1 sees");
    await page.waitForFunction('document.title === "down · vectors"');
    await page.emulateMedia({ colorScheme: "dark" });
    await screenshot(page, "down");
  });

  test("doesn't claim that clients are served before a probe has run", async () => {
    server.status = { ...healthy(), health: "degraded", service: undefined };
    await logIn();
    await sees("It is unknown whether clients can read and write");
  });

  test("lists the faulty ones of 30 peers first, and fits on a phone", async () => {
    server.status = thirtyPeers();
    await logIn();
    const peers = await region("Peers").getByRole("rowheader").allTextContents();
    expect([peers.length, ...peers.slice(0, 3)]).toEqual([30, "peer-17", "peer-23", "peer-1"]);
    await screenshot(page, "thirty");
    await page.setViewportSize({ width: 375, height: 700 });
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(375);
    await screenshot(page, "phone");
  });

  test("is marked as stale while requests hang", async () => {
    await logIn();
    await page.route("**/status", () => undefined);
    await sees(/Stale data, from .* no response/);
    await sees("unknown", page.getByRole("banner"));
  });

  test("is marked as stale when the daemon stops", async () => {
    await logIn();
    await server.close();
    await sees(/Stale data, from .* is unreachable/);
    expect(await page.locator(".stale").getByText("Clients can read and write").count()).toBe(1);
    await sees("unknown", page.getByRole("banner"));
    await screenshot(page, "stale");
  });
});

describe("jobs", () => {
  beforeEach(() => logIn().then(() => open("Jobs")));

  test("a smoke test from start to end, with HTML in its log", async () => {
    await click("Start smoke test");
    await sees(`${HTML} found`, page.getByRole("log"));
    await sees("running", page.getByRole("row", { name: "Do test" }));
    await sees("pending", page.getByRole("row", { name: "Do drop" }));
    await screenshot(page, "job");
    server.smoke.open();
    await sees("done", page.getByRole("row", { name: "Do drop" }));
    await sees("succeeded", page.getByRole("log"));
    await open("Jobs");
    await sees("succeeded", page.getByRole("row", { name: "smoke" }));
  });

  test("a backup is cancelled", async () => {
    await click("Start backup");
    await click("Cancel job");
    await sees("cancelled", page.getByRole("region", { name: /^create-backup/ }));
    await server.jobs.ended(server.jobs.jobs()[0]!.id);
    expect(server.jobs.jobs()).toMatchObject([{ type: "create-backup", state: "cancelled" }]);
  });

  test("without a leader, starting one fails with the reason", async () => {
    server.hasLeader = false;
    await click("Start smoke test");
    await sees("there is no leader", page.getByRole("alert"));
  });
});

test("events has alerts, actions and jobs on one timeline, newest first", async () => {
  const pause = (): Promise<void> => page.waitForTimeout(5);
  const alert = {
    name: "PEER_DOWN_ALERT",
    severity: "critical",
    fields: {},
    summary: "peer-3 is down",
  } as const;
  server.events.recordAlert(alert);
  await pause();
  server.events.record("restart", "proxy", HTML);
  await pause();
  await server.client().jobs.submit({ type: "smoke" });
  await pause();
  server.events.recordAlert({ ...alert, summary: "peer-3 responds again", resolves: "PEER_DOWN_ALERT" });
  await logIn();
  await open("Events");
  await sees("smoke submitted");
  await sees("peer-3 is down");
  const texts = (): Promise<string[]> => page.locator("tbody td:last-child").allTextContents();
  expect(await texts()).toEqual([
    "peer-3 responds again",
    "smoke submitted",
    `restart proxy: ${HTML}`,
    "peer-3 is down",
  ]);
  await screenshot(page, "events");
  await page.getByLabel("Filter").fill("PROXY");
  await page.getByText("peer-3 is down").waitFor({ state: "detached" });
  expect(await texts()).toHaveLength(1);
  server.smoke.open();
});

test("backups has age, size, rows and the last drill", async () => {
  const createdAt = new Date(Date.now() - 3 * 86_400_000).toISOString();
  const backup = {
    state: "complete",
    engine: "portable",
    bytes: 3 << 20,
    rows: 1_200_000,
    createdAt,
  } as const;
  server.backups = [
    { ...backup, name: "nightly", checked: true },
    { ...backup, name: "old" },
  ];
  await logIn();
  await open("Backups");
  const row = (name: string): Locator => page.getByRole("row", { name: new RegExp(`^${name}`) });
  for (const text of ["3 d ago", "3.0 MiB", "1,200,000", "none on record"]) await sees(text, row("nightly"));
  await click("Start drill");
  await sees("succeeded", page.getByRole("log"));
  await open("Backups");
  await sees("succeeded", row("nightly"));
  for (const text of ["none on record", "completeness not checked"]) await sees(text, row("old"));
  await screenshot(page, "backups");
});

test("logs follows and filters any component, keeps HTML as text, and reconnects", async () => {
  await logIn();
  await page.getByRole("link", { name: "proxy on peer-2 is healthy" }).focus();
  await page.keyboard.press("Enter");
  await sees("first line of proxy on peer-2");
  server.logs.get("peer-2/proxy")!.write(`${HTML}<script>alert(1)</script>\n`);
  await sees(HTML);
  await screenshot(page, "logs");
  await page.getByLabel("Filter").fill("script");
  await page.getByText("first line").waitFor({ state: "detached" });
  expect(await page.getByRole("log").textContent()).toBe(`${HTML}<script>alert(1)</script>`);
  await page.getByLabel("Filter").fill("");
  await page.getByLabel("Component").selectOption("etcd");
  await sees("first line of etcd on peer-2");
  server.logs.get("peer-2/etcd")!.end();
  await sees("Disconnected");
  await page.getByText("Disconnected").waitFor({ state: "detached" });
});

test("is smaller than 200 kB", async () => {
  const { js, css } = await consoleAssets();
  console.log(`${Buffer.byteLength(js + css)} bytes`);
  expect(Buffer.byteLength(js + css)).toBeLessThan(200_000);
});
