import * as http from "node:http";
import type { AddressInfo } from "node:net";
import type { AlertFormat } from "../../../../lib/cluster/spec";
import { type Alert, alertLine } from "../../../../lib/daemon/alerts/alert";
import { Alerts } from "../../../../lib/daemon/alerts/alerts";
import {
  peerDown,
  resolution,
  restarted,
  restartLoop,
  serviceDown,
} from "../../../../lib/daemon/alerts/catalogue";
import { Webhook } from "../../../../lib/daemon/alerts/webhook";
import { HttpClient } from "../../../../lib/util/http";
import { Redactor } from "../../../../lib/util/redact";
import { eventually } from "../../../support/eventually";
import { MemoryLog, SECRETS } from "../support";

const PEER = { name: "peer-3", address: "198.18.0.13" };
const peerUp = (peer: typeof PEER, ms: number): Alert => resolution(peerDown(peer, 3, 30_000), ms);
const serviceUp = (node: string, ms: number): Alert => resolution(serviceDown(node, ["read"], 0, ""), ms);
const restartLoopOver = (node: string, component: string, ms: number): Alert =>
  resolution(restartLoop({ node, component, reason: "" }, 3, 0), ms);
const PATH = "/services/T0/B0/key-of-the-webhook";

/** A receiver of webhooks that answers what a test says, then 200. */
class Receiver {
  readonly bodies: unknown[] = [];
  readonly requests: http.IncomingMessage[] = [];
  statuses: number[] = [];
  private readonly server = http.createServer((request, response) => {
    let text = "";
    request.on("data", (chunk: Buffer) => (text += chunk.toString()));
    request.on("end", () => {
      const status = this.statuses.shift() ?? 200;
      this.requests.push(request);
      if (status === 200) this.bodies.push(JSON.parse(text));
      response.writeHead(status).end();
    });
  });

  async open(): Promise<string> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}${PATH}`;
  }
  close(): Promise<void> {
    return new Promise((resolve) => this.server.close(() => resolve()));
  }
}

let receiver: Receiver;
let url: string;
let log: MemoryLog;
let webhook: Webhook;
let lines: string[];
const redactor = new Redactor();
redactor.learnCluster(SECRETS);

beforeEach(async () => {
  receiver = new Receiver();
  url = await receiver.open();
  log = new MemoryLog();
  lines = [];
  webhook = webhookTo(url);
});
afterEach(async () => {
  await webhook.stop();
  await receiver.close();
});

function webhookTo(to: string, attempts?: number): Webhook {
  return new Webhook({ url: to, http: new HttpClient(), log: log.log, firstPauseMs: 1, attempts });
}

function alertsIn(format: AlertFormat, to: Webhook | undefined = webhook): Alerts {
  const write = (line: string): void => void lines.push(line);
  return new Alerts({
    cluster: "vectors",
    log: log.log,
    redactor,
    format: () => format,
    webhook: to,
    write,
  });
}

const received = (count: number): Promise<void> =>
  eventually(`${count} alerts are received`, 10_000, async () => receiver.bodies.length === count);

test("the lines are valid logfmt", () => {
  const failure = { node: "peer-1", component: "proxy", reason: 'said "no"' };
  const all = [
    peerDown(PEER, 3, 30_000),
    peerUp(PEER, 95_400),
    restarted(failure, "watchdog", 2),
    restartLoop(failure, 3, 180_000),
    restartLoopOver("peer-1", "proxy", 61_000),
    serviceDown("peer-1", ["read", "write"], 15_300, "no response in time"),
    serviceUp("peer-1", 95_400),
  ];
  expect(all.map(alertLine)).toEqual([
    "PEER_DOWN_ALERT node=peer-3 ip=198.18.0.13 ticks=3 down_for=30s",
    "PEER_UP_ALERT node=peer-3 ip=198.18.0.13 was_down=95s",
    'COMPONENT_RESTART node=peer-1 component=proxy reason="said \\"no\\"" by=watchdog count=2',
    'COMPONENT_RESTART_LOOP node=peer-1 component=proxy restarts=3 window=180s action=retrying reason="said \\"no\\""',
    "COMPONENT_RESTART_LOOP node=peer-1 component=proxy action=released after=61s",
    'SERVICE_DOWN_ALERT node=peer-1 cannot="read and write" down_for=15s reason="no response in time"',
    "SERVICE_UP_ALERT node=peer-1 was_down=95s",
  ]);
});

test("an alert goes to stdout and to the log, with or without a webhook", async () => {
  for (const to of [webhook, undefined]) alertsIn("slack", to).raise(peerUp(PEER, 95_000));
  expect(lines).toEqual(Array(2).fill("PEER_UP_ALERT node=peer-3 ip=198.18.0.13 was_down=95s\n"));
  expect(log.lines.join()).toContain('"alert":"PEER_UP_ALERT"');
});

test("Alertmanager: PEER_UP_ALERT resolves the alert about the same peer", async () => {
  const alerts = alertsIn("alertmanager");
  alerts.raise(peerDown(PEER, 3, 30_000));
  alerts.raise(peerUp(PEER, 95_000));
  await received(2);
  const [[down], [up]] = receiver.bodies as [[Posted], [Posted]];
  expect(down.labels).toEqual({
    alertname: "PEER_DOWN_ALERT",
    cluster: "vectors",
    severity: "critical",
    node: "peer-3",
    ip: "198.18.0.13",
  });
  expect(up.labels).toEqual(down.labels);
  expect(Date.parse(down.endsAt)).toBeGreaterThan(Date.now() + 3600_000);
  expect(Date.parse(up.endsAt)).toBeLessThanOrEqual(Date.now());
  expect(Date.parse(up.endsAt) - Date.parse(up.startsAt)).toBe(95_000);
  expect(down.annotations.description).toBe(
    "PEER_DOWN_ALERT node=peer-3 ip=198.18.0.13 ticks=3 down_for=30s",
  );
});

test("Alertmanager: SERVICE_UP_ALERT resolves the alert, whatever had failed", async () => {
  const alerts = alertsIn("alertmanager");
  alerts.raise(serviceDown("peer-1", ["write"], 15_000, "no response in time"));
  alerts.raise(serviceUp("peer-1", 95_000));
  await received(2);
  const [[down], [up]] = receiver.bodies as [[Posted], [Posted]];
  expect(down.labels).toMatchObject({ alertname: "SERVICE_DOWN_ALERT", node: "peer-1" });
  expect(up.labels).toEqual(down.labels);
  expect(Date.parse(up.endsAt)).toBeLessThanOrEqual(Date.now());
});

test("Alertmanager: the end of a restart loop has the same labels as its beginning", async () => {
  const alerts = alertsIn("alertmanager");
  const failure = { node: "peer-1", component: "proxy", reason: "unhealthy" };
  alerts.raise(restartLoop(failure, 3, 300_000));
  alerts.raise(restartLoopOver("peer-1", "proxy", 61_000));
  await received(2);
  const [[loops], [again]] = receiver.bodies as [[Posted], [Posted]];
  expect(again.labels).toEqual(loops.labels);
  expect(again.labels).toMatchObject({ alertname: "COMPONENT_RESTART_LOOP", component: "proxy" });
});

test("Slack: the text has the summary and the line, without anything that Slack would read as markup", async () => {
  const alerts = alertsIn("slack");
  alerts.raise(restarted({ node: "peer-1", component: "proxy", reason: "<!channel>" }, "docker", 1));
  await received(1);
  const { text } = receiver.bodies[0] as { text: string };
  expect(text).toContain("[vectors] proxy on peer-1 was restarted by docker");
  expect(text).toContain("&lt;!channel&gt;");
});

test("no secret gets out", async () => {
  const alerts = alertsIn("slack");
  const reason = `login with ${SECRETS.minioRootPassword} failed`;
  alerts.raise(restarted({ node: "peer-1", component: "minio", reason }, "docker", 1));
  await received(1);
  expect(JSON.stringify([lines, receiver.bodies])).not.toContain(SECRETS.minioRootPassword);
});

test("a busy receiver gets the alerts again, in order", async () => {
  receiver.statuses = [503, 429, 500];
  webhook.post('{"n":1}');
  webhook.post('{"n":2}');
  await received(2);
  expect(receiver.bodies).toEqual([{ n: 1 }, { n: 2 }]);
  expect(receiver.requests).toHaveLength(5);
  expect(receiver.requests[0]).toMatchObject({ method: "POST", url: PATH });
  expect(receiver.requests[0]!.headers["content-type"]).toBe("application/json");
});

test("a refused alert is dropped, and the next one is sent", async () => {
  receiver.statuses = [400];
  webhook.post('{"n":1}');
  webhook.post('{"n":2}');
  await received(1);
  expect(receiver.bodies).toEqual([{ n: 2 }]);
  expect(log.lines.join()).toContain("the receiver responded with 400: this alert is dropped");
});

test("if there is no receiver, the alert is dropped after the last attempt, and no log contains the URL", async () => {
  await receiver.close();
  const gone = webhookTo(url, 3);
  gone.post("{}");
  const given = "ECONNREFUSED: this alert is dropped";
  await eventually("it is given up", 10_000, async () => log.lines.join().includes(given));
  await gone.stop();
  expect(log.lines.join()).not.toMatch(/key-of-the-webhook|127\.0\.0\.1/);
  expect(log.lines).toHaveLength(2);
  await receiver.open();
});

test("while the receiver is away, only the newest 100 alerts are kept", async () => {
  receiver.statuses = Array<number>(5).fill(503);
  for (let n = 0; n < 150; n++) webhook.post(JSON.stringify({ n }));
  await eventually("the newest is received", 20_000, async () =>
    receiver.bodies.some((b) => (b as { n: number }).n === 149),
  );
  expect(receiver.bodies.length).toBeLessThanOrEqual(101);
  expect(log.lines.join()).toContain("the oldest is dropped");
});

test("stops at once, even if alerts are waiting", async () => {
  receiver.statuses = Array<number>(1_000).fill(503);
  const slow = new Webhook({ url, http: new HttpClient(), log: log.log, firstPauseMs: 60_000 });
  slow.post("{}");
  await eventually("it was tried", 10_000, async () => receiver.requests.length === 1);
  await slow.stop();
});

interface Posted {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly endsAt: string;
}
