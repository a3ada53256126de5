/** An administrator changes root's password in Milvus, and then follows docs/guides/alerts.md. */
import { run } from "../../lab/run";
import { eventually } from "../support/eventually";
import { alertsOn, onPeer, rootPassword, statusOf, untilHealthy } from "../support/peers";
import { pythonWithPymilvus } from "../support/pymilvus";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

const RESET = `
import sys
from pymilvus import connections, utility
old, new = sys.stdin.read().split("\\n")
connections.connect(host=sys.argv[1], port="19537", user="root", password=old, timeout=30)
utility.reset_password("root", old, new)
`;

test("status, an alert and the plan report a changed root password until it is set back", async () => {
  const { lab, deployment } = await sharedCluster();
  const [python, original] = await Promise.all([pythonWithPymilvus(), rootPassword(deployment)]);
  const reset = (from: string, to: string): Promise<string> =>
    run(python, ["-c", RESET, lab.vm(1).address], { input: `${from}\n${to}` });
  const alerted = (name: string): Promise<void> =>
    eventually(name, 180_000, async () => (await alertsOn(lab, 1, name)).length > 0, 3_000);

  await reset(original, "changed-by-an-admin");
  try {
    await alerted("PROBE_DOWN_ALERT");
    expect((await statusOf(lab, lab.vm(1))).health).toBe("degraded");
    expect(await onPeer(lab, 1, "milvus-onprem status || :")).toMatch(
      /^probe +can't run on peer-1: Milvus rejects root's password$/m,
    );
    expect((await deployment.plan()).output).toContain("peer-1: Milvus rejects root's password");
  } finally {
    await reset("changed-by-an-admin", original);
  }
  await alerted("PROBE_UP_ALERT");
  await untilHealthy(lab, lab.vm(1));
});
