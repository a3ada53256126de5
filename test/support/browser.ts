import { type Browser, chromium, type Page } from "playwright-core";

/** Without a sandbox, because the tests run as root. It only loads our own pages. */
export function launchChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"] });
}

/** With its own cookies and storage. */
export function newPage(browser: Browser): Promise<Page> {
  return browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1280, height: 900 } });
}

/** Only if SCREENSHOTS names a folder. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS;
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
}
