import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { monitoringFiles } from "../../../lib/cluster/monitoring/files";
import { DAEMON_ALERTS, PROMETHEUS_ALERTS, type RunbookEntry } from "../../../lib/cluster/monitoring/runbook";
import { RESOLUTIONS } from "../../../lib/daemon/alerts/catalogue";
import { withProbe } from "../../../lib/daemon/supervisor/probe-history";
import { DASHBOARDS, dashboardsJson } from "../../../tools/dashboards";
import { debianProgram } from "../../support/debian-program";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(180_000); // the first run downloads promtool

const dir = temporaryDir();
const CLUSTER = {
  name: "vectors",
  endpoints: ["10.0.0.11:19500", "[fd00::12]:19500"],
  caCertPem: "",
  token: "t",
};

function promtool(...args: string[]): string {
  const files = monitoringFiles(CLUSTER, { directory: dir.path() });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir.path(), name), text);
  const options = { cwd: dir.path(), encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(debianProgram("prometheus", "promtool"), args, options);
  return status === 0 ? "ok" : stdout + stderr;
}

/** One sample a minute. */
const series = (name: string, labels: string, values: string) => ({
  series: `${name}{cluster="vectors",${labels}}`,
  values,
});
const own = (name: string, n: number, values: string, more = "") =>
  series(`milvus_onprem_${name}`, `instance="peer-${n}",address="a${n}"${more}`, values);
const up = (n: number, values = "1x20") => series("up", `instance="peer-${n}",address="a${n}"`, values);

type Labels = Record<string, string>;

/** Runs one of promtool's unit tests. `firing`: labels of the alerts at each minute. */
function unitTest(
  entry: RunbookEntry,
  input: object[],
  firing: Record<number, Labels[]>,
  address = "a2",
): string {
  const expected = (labels: Labels) => ({
    exp_labels: { cluster: "vectors", ...labels },
    exp_annotations: {
      summary: entry.summary.replace(/\{(\w+)\}/g, (_, name: string) => labels[name]!),
      description: entry.advice,
      runbook_url: `https://${address}/#/runbook/${entry.rule}`,
    },
  });
  const cases = Object.entries(firing).map(([minute, alerts]) => ({
    eval_time: `${minute}m`,
    alertname: entry.rule,
    exp_alerts: alerts.map(expected),
  }));
  const tests = [{ interval: "1m", input_series: input, alert_rule_test: cases }];
  writeFileSync(join(dir.path(), "test.yml"), stringify({ rule_files: ["rules.yml"], tests }));
  return promtool("test", "rules", "test.yml");
}

test("promtool accepts the scrape configuration and the rules", () => {
  expect([promtool("check", "config", "scrape.yml"), promtool("check", "rules", "rules.yml")]).toEqual([
    "ok",
    "ok",
  ]);
});

test("every lasting alert has a runbook entry", () => {
  expect(Object.keys(DAEMON_ALERTS).sort()).toEqual(Object.keys(RESOLUTIONS).sort());
});

test.each(Object.entries(DAEMON_ALERTS))(
  "%s fires once for two daemons, links to a live one, and resolves",
  (name, entry) => {
    const labels = {
      severity: "critical",
      node: "peer-1",
      peer: "peer-3",
      component: "minio",
      disk: "/data",
    };
    const more = Object.entries({ alert: name, ...labels }).map(([key, value]) => `,${key}="${value}"`);
    const alerts = [2, 3].map((n) => own("alert", n, "_ _ 1 1 stale", more.join("")));
    expect(unitTest(entry, [up(1, "0x20"), up(2), ...alerts], { 1: [], 3: [labels], 5: [] })).toBe("ok");
  },
);

describe("alerts of Prometheus alone", () => {
  const { noDaemon, noQuorum, targetDown, restarted, certificate } = PROMETHEUS_ALERTS;
  const critical = { severity: "critical" };
  const onPeer = (n: number): Labels => ({ severity: "warning", instance: `peer-${n}`, address: `a${n}` });

  test("no daemon responds, or none was discovered", () => {
    const fallback = CLUSTER.endpoints[0];
    const input = [up(1, "0x20"), up(2, "1 1 1 0x10")];
    expect(unitTest(noDaemon, input, { 2: [], 5: [critical] }, fallback)).toBe("ok");
    expect(unitTest(noDaemon, [], { 2: [critical] }, fallback)).toBe("ok");
  });

  test("no quorum, but not for one isolated peer or a stopped cluster", () => {
    const input = [
      up(2),
      own("etcd_up", 1, "0x20"),
      own("etcd_up", 2, "1 1 1 0x10"),
      own("cluster_stopped", 2, "0x6 1x10"),
    ];
    expect(unitTest(noQuorum, input, { 2: [], 5: [critical], 9: [] })).toBe("ok");
  });

  test("a healthy target can't be scraped, but not a dead or removed peer", () => {
    const input = [
      ...[up(1, "0x20"), up(2), up(3, "0x20"), up(4, "0x20")],
      ...[own("peer_up", 2, "1x20", ',peer="peer-1"'), own("peer_up", 2, "0x20", ',peer="peer-3"')],
      ...["etcd", "minio"].map((name) => series("up", `instance="peer-2",component="${name}"`, "0x20")),
      ...[
        own("component_healthy", 2, "1x20", ',component="etcd"'),
        own("component_healthy", 2, "0x20", ',component="minio"'),
      ],
    ];
    const etcd = { severity: "warning", instance: "peer-2", component: "etcd" };
    expect(unitTest(targetDown, input, { 4: [], 6: [onPeer(1), etcd] })).toBe("ok");
  });

  test("the first restart and a later one, but not those before Prometheus started", () => {
    const restarts = (name: string, values: string) =>
      own("component_restarts_total", 2, values, `,component="${name}"`);
    const input = [up(2, "1x30"), restarts("proxy", "_x6 1x9 2x9"), restarts("etcd", "4x30")];
    const proxy = [{ ...onPeer(2), component: "proxy" }];
    expect(unitTest(restarted, input, { 2: [], 7: proxy, 14: [], 18: proxy })).toBe("ok");
  });

  test("a certificate expires within 14 days", () => {
    const expiry = own(
      "certificate_expiry_timestamp_seconds",
      2,
      `${14 * 86_400 + 180}x20`,
      ',certificate="peer"',
    );
    expect(
      unitTest(certificate, [up(2), expiry], { 2: [], 4: [{ ...onPeer(2), certificate: "peer" }] }),
    ).toBe("ok");
  });
});

test("no file has anything that Terraform would interpolate", () => {
  expect(Object.values(monitoringFiles(CLUSTER)).join()).not.toMatch(/[$%]\{/);
});

test("the dashboards are up to date: npx tsx tools/dashboards.ts", () => {
  expect(readFileSync(DASHBOARDS, "utf8")).toBe(dashboardsJson());
});

test("the probe's history keeps the slowest success and all failures of each interval, for an hour", () => {
  const probes = [
    [1_000, 5],
    [31_000, 70],
    [36_000, undefined],
    [41_000, 20],
    [3_600_000, undefined],
  ] as const;
  const samples = probes.reduce<ReturnType<typeof withProbe>>(
    (all, [atMs, ms]) => withProbe(all, atMs, ms),
    [],
  );
  expect(samples).toEqual([
    { atMs: 30_000, latencyMs: 70, failures: 1 },
    { atMs: 3_600_000, failures: 1 },
  ]);
});
