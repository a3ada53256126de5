import type { JobRequest } from "../../../lib/api/wire";
import { alertLine } from "../../../lib/daemon/alerts/alert";
import type { PauseRecord, Snapshot } from "../../../lib/daemon/store/records";
import { PulsarFailover } from "../../../lib/daemon/supervisor/pulsar-failover";
import { failedOver } from "../../../lib/plan/queue";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { spec } from "../cluster/fixture";

const FROM = spec({
  queue: { pulsarSingleton: { host: "peer-2", failover: { host: "peer-3", afterSeconds: 120 } } },
});
const TO = failedOver(FROM)!;
const versioned = <T>(value: T): { value: T; modRevision: string } => ({ value, modRevision: "1" });

function known(more: Partial<Snapshot> = {}, inForce: ClusterSpec = FROM): Snapshot {
  const spec = versioned({ generation: 1, digest: "d", spec: inForce });
  return { revision: "1", spec, peers: new Map(), certificates: new Map(), jobs: new Map(), ...more };
}
const begun = (to: ClusterSpec): Partial<Snapshot> => ({
  change: versioned({ job: "j", digest: "d", spec: to }),
});

/** A leader whose looks are ten seconds apart. */
function leader() {
  const asked: JobRequest[] = [];
  const said: string[] = [];
  const at = {
    ms: 0,
    answers: false,
    leads: true,
    known: known() as Snapshot | undefined,
    paused: undefined as PauseRecord | undefined,
  };
  const watch = new PulsarFailover({
    read: async () => known(),
    catchUp: async () => undefined,
    submit: async (request) => {
      asked.push(request);
    },
    alerts: { raise: (alert) => void said.push(alertLine(alert)) },
    events: { record: () => undefined },
  });
  const looks = async (count: number): Promise<JobRequest[]> => {
    for (let i = 0; i < count; i++) {
      await watch.failOver({ ...at, records: at.known, isPulsarUp: at.answers, nowMs: at.ms });
      at.ms += 10_000;
    }
    return asked.splice(0);
  };
  return { at, said, looks };
}

test("when the host has been gone for long enough, one change moves Pulsar, and there is one alert", async () => {
  const { said, looks } = leader();
  expect(await looks(12)).toEqual([]);
  expect(await looks(1)).toEqual([{ type: "converge", params: { from: FROM, to: TO } }]);
  expect(said).toEqual(["PULSAR_FAILOVER_ALERT node=peer-2 component=pulsar to=peer-3 gone_for=120s"]);
  expect(await looks(20)).toEqual([]);
});

test.each<[string, (at: ReturnType<typeof leader>["at"]) => void]>([
  ["a Pulsar that answers", (at) => void (at.answers = true)],
  ["a host that still has the right", (at) => void (at.known = known({ pulsar: versioned("peer-2") }))],
  [
    "a cluster that is stopped",
    (at) => void (at.known = known({ stopped: versioned({ job: "j", done: true }) })),
  ],
  ["an etcd that does not answer", (at) => void (at.known = undefined)],
  ["another change that has not ended", (at) => void (at.known = known(begun(spec())))],
  ["a pause", (at) => void (at.paused = { since: "" })],
  ["one without failover", (at) => void (at.known = known({}, spec()))],
])("the count starts again after %s", async (_, interrupt) => {
  const { at, looks } = leader();
  await looks(12);
  interrupt(at);
  expect(await looks(1)).toEqual([]);
  Object.assign(at, { answers: false, known: known(), paused: undefined });
  expect(await looks(12)).toEqual([]);
  expect(await looks(1)).toHaveLength(1);
});

test("a new leader has counted the time, too", async () => {
  const { at, looks } = leader();
  at.leads = false;
  expect(await looks(20)).toEqual([]);
  at.leads = true;
  expect(await looks(1)).toHaveLength(1);
});

test("an unfinished failover is continued after five minutes, even if the new Pulsar answers", async () => {
  const { at, said, looks } = leader();
  await looks(13);
  Object.assign(at, { answers: true, known: known({ ...begun(TO), pulsar: versioned("(given up)") }) });
  expect(await looks(29)).toEqual([]);
  const params = { from: FROM, to: TO, unfinished: TO };
  expect(await looks(1)).toEqual([{ type: "converge", params }]);
  expect(said).toHaveLength(1);
});

test("no second change is submitted while the first one is running", async () => {
  const { at, looks } = leader();
  await looks(13);
  const jobs = new Map([["j", versioned({ type: "converge", state: "running" })]]);
  at.known = known({ ...begun(TO), jobs: jobs as unknown as Snapshot["jobs"] });
  expect(await looks(60)).toEqual([]);
});
