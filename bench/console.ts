/** Memory that ten open consoles add to a daemon. Exits with 1 if the target is missed. It uses the tests' shared cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import { launchChromium, newPage } from "../test/support/browser";
import { Daemons } from "../test/support/daemons";
import { onPeer } from "../test/support/peers";
import { sharedCluster } from "../test/support/shared-cluster";

const TARGET_MIB = 20;
const PAGES = ["overview", "overview", "events", "jobs", "logs/peer-2/proxy"];
const SAMPLES = 12;

async function main(): Promise<void> {
  const { lab, deployment } = await sharedCluster();
  /** Mean of a minute, because garbage collections move it. */
  const residentMib = async (): Promise<number> => {
    const script = "grep VmRSS /proc/$(pgrep -f '^node /usr/local/bin/milvus-onprem daemon')/status";
    let kib = 0;
    for (let i = 0; i < SAMPLES; i++)
      kib += Number(/\d+/.exec(await sleep(5_000).then(() => onPeer(lab, 1, script))));
    return kib / SAMPLES / 1024;
  };
  const before = await residentMib();
  const browser = await launchChromium();
  for (const name of [...PAGES, ...PAGES]) {
    const { endpoint, code } = await new Daemons(lab, deployment).of(lab.vm(1)).consoleCode();
    const page = await newPage(browser);
    await page.goto(`https://${endpoint}/#code=${code}`);
    await page.getByRole("region", { name: "Health" }).waitFor();
    await page.goto(`https://${endpoint}/#/${name}`);
  }
  const added = (await residentMib().finally(() => browser.close())) - before;
  console.log(`${before.toFixed(0)} MiB resident; ten consoles add ${added.toFixed(1)} MiB`);
  if (added > TARGET_MIB) process.exitCode = 1;
}

void main();
