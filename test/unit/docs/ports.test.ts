import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compileSpec } from "../../../lib/cluster/compile";
import { families } from "../../../lib/cluster/families";
import { portsOf, type PortUse } from "../../../lib/cluster/ports";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { newestOf } from "../../../lib/cluster/version";
import { firewallRules } from "../../../lib/render/nftables";
import { ROOT } from "../../../tools/exec";

const METRICS_NETWORK = "10.30.0.0/24";

/** Peer "a" runs every component that has a port. */
function fullCluster(version: string): ClusterSpec {
  const names = ["a", "b", "c"];
  return compileSpec({
    name: "c",
    version,
    peers: names.map((name, i) => ({ name, address: `10.0.0.${i + 1}` })),
    storage: { pools: [{ peers: names, drivesPerPeer: 4 }] },
    queue: { pulsarSingleton: { host: "a" } },
    security: { clientTls: "server", metricsNetworks: [METRICS_NETWORK] },
  }).spec!;
}

function openTo(spec: ClusterSpec, { port, remote }: PortUse): string {
  const rules = firewallRules([spec], "a", []).split("\n");
  const accepting = rules.filter((rule) => new RegExp(`\\b${port}\\b.* accept$`).test(rule));
  if (accepting.some((rule) => !rule.includes("saddr"))) return "any";
  if (accepting.some((rule) => rule.includes(METRICS_NETWORK))) return "peers, metrics networks";
  return remote ? "peers" : "loopback";
}

function documented(series: string): string[] {
  const lines = readFileSync(join(ROOT, "docs/reference/ports.md"), "utf8").split("\n");
  const rows = lines.filter((line) => /^\| \d/.test(line));
  return rows.flatMap((row) => {
    const [, ports, , sources, property, milvus] = row.split("|").map((cell) => cell.trim());
    if (milvus !== "all" && !milvus!.split(", ").includes(series)) return [];
    return ports!.split(", ").map((port) => `${port}: ${sources}; ${property!.replaceAll("`", "")}`);
  });
}

test.each(families)("$line: the port matrix has every port, who may connect, and its property", (family) => {
  const spec = fullCluster(newestOf(family));
  const actual = portsOf(spec, "a").map((use) => `${use.port}: ${openTo(spec, use)}; ${use.path ?? "fixed"}`);
  expect(documented(family.line).sort()).toEqual(actual.sort());
});
