/** The page that describes the API in a real browser: it loads nothing from elsewhere, and can send requests with a token. */
import type { Browser, Page } from "playwright-core";
import { listen } from "../../lib/daemon/api/listen";
import { createCa, issuePeerCert } from "../../lib/pki";
import { quietApp, TOKEN } from "../unit/daemon/api-support";
import { launchChromium, newPage } from "../support/browser";
import { freePort } from "../support/free-port";

jest.setTimeout(120_000);

let browser: Browser;
let page: Page;
let close: () => Promise<void>;
let origin: string;
const problems: string[] = [];
const asked: string[] = [];

beforeAll(async () => {
  const ca = await createCa("vectors");
  const { certPem, keyPem } = await issuePeerCert(ca, { name: "peer-1", address: "127.0.0.1", days: 1 });
  const port = await freePort();
  const tls = { ca: ca.certPem, cert: certPem, key: keyPem };
  close = await listen({ ...quietApp(), tls, addresses: ["127.0.0.1"], port });
  origin = `https://127.0.0.1:${port}`;
  browser = await launchChromium();
  page = await newPage(browser);
  page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (request) => asked.push(request.url()));
  await page.goto(`${origin}/docs`);
});

afterAll(async () => {
  await browser?.close();
  await close?.();
});

test("lists all operations", async () => {
  await page.getByText("Every peer and component").first().waitFor();
  const document = (await (await page.request.get(`${origin}/openapi.json`)).json()) as {
    paths: Record<string, Record<string, { summary: string }>>;
  };
  const text = await page.locator("rapi-doc").evaluate((e) => e.shadowRoot!.textContent ?? "");
  for (const { summary } of Object.values(document.paths).flatMap((p) => Object.values(p))) {
    expect(text).toContain(summary);
  }
});

test("an operation is refused without a token, and works with one", async () => {
  await page.goto(`${origin}/docs#get-/status`);
  expect(await tryIt()).toBe(401);
  await page.goto(`${origin}/docs#auth`);
  await page.locator("input[placeholder='api-token'], input.api-key-input").first().fill(TOKEN);
  await page.getByRole("button", { name: "SET" }).first().click();
  await page.evaluate('location.hash = "#get-/status"');
  expect(await tryIt()).toBe(200);
  await page.getByText('"unformed"').first().waitFor();
});

test("the page respects its security policy, and loads nothing from elsewhere", () => {
  // The browser also logs the refused request of the last test.
  expect(problems.filter((p) => !/status of 401/.test(p))).toEqual([]);
  expect(asked.filter((url) => !url.startsWith(origin) && !/^(data|blob):/.test(url))).toEqual([]);
});

/** Clicks TRY, and returns the status code of the answer. */
async function tryIt(): Promise<number> {
  const button = page.getByRole("button", { name: "TRY" }).first();
  await button.waitFor();
  const answer = page.waitForResponse((r) => new URL(r.url()).pathname === "/status");
  await button.click();
  return (await answer).status();
}
