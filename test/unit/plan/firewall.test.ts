import { compileSpec } from "../../../lib/cluster/compile";
import { withFirewallDefault } from "../../../lib/cluster/firewall";
import { inputOf } from "../../../lib/cluster/input";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { openPortsWarnings } from "../../../lib/plan/firewall";
import { formSteps } from "../../../lib/plan/form";
import { spec } from "../cluster/fixture";
import { change, titles, warned, work } from "./change-support";

type Security = ClusterSpecInput["security"];

const CLOSED = { internalPorts: "closed" } as const;
const OPEN = { internalPorts: "open" } as const;
const firewall = { clients: ["10.0.0.0/8"] };
const ALL = "peer-1,peer-2,peer-3";

test.each<[string, Security, boolean, string | undefined]>([
  ["a new cluster is closed", undefined, false, "closed"],
  ["a new cluster can opt out", OPEN, false, "open"],
  ["an older cluster stays as it is", { clientTls: "server" }, true, undefined],
  ["an older cluster can opt in", CLOSED, true, "closed"],
  ["an older cluster's security.firewall is enforced", { firewall }, true, "closed"],
  ["metrics networks close an older cluster", { metricsNetworks: ["10.0.0.0/8"] }, true, "closed"],
])("%s", (_, security, predates, expected) => {
  expect(withFirewallDefault({ security }, predates).security?.internalPorts).toBe(expected);
});

test.each([{ firewall }, { metricsNetworks: ["10.0.0.0/8"] }])("%j is rejected with open ports", (rules) => {
  const { problems } = compileSpec({ ...inputOf(spec()), security: { ...OPEN, ...rules } });
  const errors = problems.filter(({ severity }) => severity === "error");
  expect(errors.map(({ path }) => path)).toEqual([`security.${Object.keys(rules)[0]}`]);
});

test("only a cluster without a choice gets the warning, with the line that closes it", () => {
  expect(openPortsWarnings(spec())[0]!.message).toContain('security: { internalPorts: "closed" }');
  for (const security of [CLOSED, OPEN]) expect(openPortsWarnings(spec({ security }))).toEqual([]);
});

test("forming loads the firewall before any container starts", () => {
  const kinds = formSteps(spec({ security: CLOSED })).map(({ kind }) => kind);
  expect(kinds.slice(0, 4)).toEqual(["firewall", "configure", "images", "start"]);
  expect(formSteps(spec({ security: OPEN })).map(({ kind }) => kind)).not.toContain("firewall");
});

test.each<[Security, Security, RegExp]>([
  [
    {},
    CLOSED,
    /^load the firewall on .*: internal ports for peers only; client ports for everybody; daemons for everybody$/,
  ],
  [{ firewall }, { ...CLOSED, firewall }, /client ports for 10.0.0.0\/8; daemons for peers only$/],
  [CLOSED, { ...CLOSED, metricsNetworks: ["10.7.0.0/24"] }, /metrics for 10.7.0.0\/24$/],
  [CLOSED, OPEN, /^remove the firewall on /],
])("from %j to %j is a step that restarts nothing", (before, after, title) => {
  const planned = change({ security: before }, { security: after });
  expect(titles(planned)[1]).toMatch(title);
  expect(work(planned).filter((step) => !step.startsWith("write"))).toEqual([`firewall on ${ALL}`]);
});

test("warns if the firewall is removed", () => {
  expect(warned(change({ security: CLOSED }, { security: OPEN }))).toEqual([
    expect.stringContaining("the firewall is removed"),
  ]);
});

test("opting out of a firewall that never was loaded is only recorded", () => {
  expect(change({}, { security: OPEN }).steps.map(({ kind }) => kind)).toEqual(["commit"]);
});

test("a rollback doesn't wait for rules that a host may be unable to load", () => {
  expect(work(change({}, {}, { security: CLOSED }))).toEqual([`write on ${ALL}`]);
});
