import {
  afterProbe,
  type CanaryState,
  loginsOf,
  serviceStatus,
  whyInconclusive,
} from "../../../lib/daemon/supervisor/canary";
import type { Findings } from "../../../lib/milvus/probe";
import { SECRETS } from "../daemon/support";
import { Rules } from "./support";

const START = Date.parse("2026-03-01T12:00:00Z");
const OK: Findings = {};
const NO_WRITES: Findings = { write: "no response in time" };
const NOTHING: Findings = { read: "no response in time", write: "no response in time" };

/** What a peer makes of its probes, which are five seconds apart. */
function observer() {
  const rules = new Rules();
  let canary: CanaryState = {};
  let ms = -5_000;
  const probes = (count: number, findings: Findings | undefined): string[] =>
    Array.from({ length: count }).flatMap(() => {
      ms += 5_000;
      const found = findings ? { findings } : { unclear: "Milvus rejects root's password" };
      canary = afterProbe(canary, found, { ms, at: new Date(START + ms).toISOString() });
      return rules.at(ms, { canary });
    });
  return { probes, facts: () => serviceStatus(canary, ms), error: () => whyInconclusive(canary, ms) };
}

test("an outage needs two failed probes, and begins with the last successful one", () => {
  const { probes, facts } = observer();
  probes(2, OK);
  probes(1, NO_WRITES);
  expect(facts()).toEqual({ reads: { ok: true }, writes: { ok: true } });
  probes(1, NO_WRITES);
  expect(facts()).toEqual({
    reads: { ok: true },
    writes: { ok: false, since: "2026-03-01T12:00:05.000Z" },
  });
  probes(1, OK);
  expect(facts()!.writes.ok).toBe(true);
});

test("there is one alert after 15 s, and one when clients can read and write again", () => {
  const { probes } = observer();
  probes(1, OK);
  expect(probes(2, NO_WRITES)).toEqual([]);
  expect(probes(10, NO_WRITES)).toEqual([
    'SERVICE_DOWN_ALERT node=peer-1 cannot=write down_for=15s reason="no response in time"',
  ]);
  expect(probes(3, OK)).toEqual(["SERVICE_UP_ALERT node=peer-1 was_down=65s"]);
});

test("there is another alert when reads fail, too, but none when only one of them works again", () => {
  const { probes } = observer();
  probes(1, OK);
  probes(4, NO_WRITES);
  expect(probes(4, NOTHING)).toEqual([
    'SERVICE_DOWN_ALERT node=peer-1 cannot="read and write" down_for=35s reason="no response in time"',
  ]);
  expect(probes(4, NO_WRITES)).toEqual([]);
  expect(probes(1, OK)).toHaveLength(1);
});

test("there is no alert for gaps of ten seconds, which are normal during a change", () => {
  const { probes } = observer();
  for (let i = 0; i < 5; i++) expect([...probes(1, OK), ...probes(2, NOTHING)]).toEqual([]);
});

test("until it has worked once, Milvus has two minutes to start", () => {
  const { probes, facts } = observer();
  expect(probes(24, NOTHING)).toEqual([]);
  expect(facts()).toBeUndefined();
  expect(probes(1, NOTHING)).toEqual([expect.stringMatching(/^SERVICE_DOWN_ALERT .* down_for=120s /)]);
  expect(facts()!.reads).toEqual({ ok: false, since: "2026-03-01T12:00:00.000Z" });
});

test("when probes have no clear result, older results no longer count, but an alert still ends", () => {
  const { probes, facts } = observer();
  probes(1, OK);
  expect(probes(4, NOTHING)).toHaveLength(1);
  expect(probes(10, undefined)).toEqual([]);
  expect(facts()).toBeUndefined();
  expect(probes(5, NOTHING)).toEqual([]);
  expect(probes(1, OK)).toEqual([expect.stringMatching(/^SERVICE_UP_ALERT /)]);
});

test("if probes are inconclusive for a minute, status and an alert say why", () => {
  const { probes, error } = observer();
  expect([probes(12, undefined), error()]).toEqual([[], undefined]);
  expect(probes(12, undefined)).toEqual([
    `PROBE_DOWN_ALERT node=peer-1 down_for=60s reason="Milvus rejects root's password"`,
  ]);
  expect(error()).toBe("Milvus rejects root's password");
  expect([probes(2, OK), error()]).toEqual([["PROBE_UP_ALERT node=peer-1 was_down=120s"], undefined]);
});

test("while a change replaces the port or the password, all are tried, the current ones first", () => {
  const next = { of: "2", cluster: { ...SECRETS, milvusRootPassword: "new" } };
  expect(loginsOf(["a", "a"], { cluster: SECRETS, next })).toEqual([
    { address: "a", password: SECRETS.milvusRootPassword },
    { address: "a", password: "new" },
  ]);
  expect(loginsOf(["a", "b"], { cluster: SECRETS }).map(({ address }) => address)).toEqual(["a", "b"]);
  expect(() => loginsOf(["a"], undefined)).toThrow("no secrets");
});
