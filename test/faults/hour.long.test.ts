/** An hour of random accidents, on one VM at a time, while clients insert, delete and read. */
import { Lab, type Vm } from "../../lab";
import { dataCentre } from "../../tools/data-centre";
import { accidents, type Accident } from "../support/accidents";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { rootPassword, statusOf } from "../support/peers";
import { Probe } from "../support/probe";
import { Random } from "../support/random";
import { virtualIpOf } from "../support/shared-cluster";

const NAME = "hour";
/** A run prints its seed, with which it can be repeated. MINUTES makes it shorter. */
const SEED = Number(process.env.SEED ?? Date.now() % 1_000_000);
const MINUTES = Number(process.env.MINUTES ?? 60);
const AWAY_MS = { least: 5_000, most: 45_000 };
/** In the lab, where three VMs share two cores, restarting Pulsar alone takes a minute or two. */
const HEALTHY_MS = 300_000;
/** A peer whose links keep breaking stays out of service for up to 8 minutes after they are good (docs/concepts/failover.md). */
const HOLD_MS = 510_000;
/** From "ok" until every client has made three successful calls in a row. */
const CLIENTS_MS = 120_000;
/** After a power cut of Pulsar, strong queries of Milvus 2.3.5 can miss the newest rows for a minute. */
const LATE_MS = 180_000;

jest.setTimeout((MINUTES + 25) * 60_000);

let lab: Lab | undefined;
afterAll(() => lab?.down());

test("no row is lost, no deleted row returns, and each VM recovers automatically", async () => {
  await Lab.remove(NAME); // from an interrupted run
  const centre = await dataCentre({ name: NAME, dataDiskMiB: 12 * 1024 });
  lab = centre.lab;
  const deployment = Deployment.create(NAME, centre);
  const virtualIp = virtualIpOf(lab);
  await deployment.synth({ virtualIp: `${virtualIp}/24` });
  await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
  const clients = await Probe.start({
    endpoints: [...lab.vms.map(({ address }) => address), virtualIp].map((host) => `${host}:19537`),
    username: "root",
    password: await rootPassword(deployment),
    collection: "hour",
    replicas: 1,
    deletes: true,
    pauseMs: 500, // so that recovering components get most of the two cores
  });
  const random = new Random(SEED);
  console.log(`SEED=${SEED}`);
  const known = accidents(lab, random);
  const until = Date.now() + MINUTES * 60_000;
  const took: number[] = [];
  while (Date.now() < until) {
    const awayMs = AWAY_MS.least + random.next() * (AWAY_MS.most - AWAY_MS.least);
    const fault = befall(lab, clients, random.pick(lab.vms), random.pick(known), awayMs);
    took.push(await fault.catch((error: unknown) => reportAndThrow(centre.lab, error)));
  }
  took.sort((a, b) => a - b);
  const at = (share: number): string =>
    `${(took[Math.floor((took.length - 1) * share)]! / 1000).toFixed(0)} s`;
  console.log(
    `${took.length} accidents; healthy again after ${at(0.5)} (half), ${at(0.9)} (90 %), ${at(1)} (all)`,
  );
  await clients.settled(10, 120_000);
  expect({ lost: await clients.stop(LATE_MS), back: clients.returned }).toEqual({ lost: [], back: [] });
  console.log(`${clients.acknowledgedIds} rows kept, ${clients.deletedIds} deleted`);
});

/** The lab is removed after a failure, so this is the only evidence. */
async function reportAndThrow(lab: Lab, error: unknown): Promise<never> {
  const commands =
    "milvus-onprem status; milvus-onprem events | tail -n 30; docker ps --all; docker logs --tail 40 milvus-onprem";
  for (const vm of lab.vms) {
    const output = await lab
      .exec(vm, `(${commands}) 2>&1`, { timeoutMs: 60_000 })
      .then(({ stdout }) => stdout, String);
    console.log(`${vm.name}:\n${output}`);
  }
  throw error;
}

/** Returns for how many milliseconds the cluster was unhealthy after the accident was over. */
async function befall(
  lab: Lab,
  clients: Probe,
  vm: Vm,
  { name, begin, end }: Accident,
  awayMs: number,
): Promise<number> {
  const began = Date.now();
  clients.forget();
  await begin(vm);
  if (end) {
    await new Promise((resolve) => setTimeout(resolve, awayMs));
    await end(vm);
  }
  const over = Date.now();
  const healthy = async (): Promise<boolean> => {
    const all = await Promise.all(lab.vms.map((each) => statusOf(lab, each)));
    return all.every(({ health }) => health === "ok");
  };
  const isInService = async (): Promise<boolean> => {
    const all = await Promise.all(lab.vms.map((each) => statusOf(lab, each)));
    return all.every(({ outOfService }) => outOfService === undefined);
  };
  await eventually(`in service after a ${name} of ${vm.name}`, HOLD_MS, isInService, 1_000);
  await eventually(`healthy after a ${name} of ${vm.name}`, HEALTHY_MS, healthy, 1_000);
  const took = Date.now() - over;
  // Otherwise, the next accident would extend an outage that status has missed.
  await clients.settled(3, CLIENTS_MS);
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;
  console.log(
    `${name} of ${vm.name}${end ? ` for ${seconds(awayMs)}` : ""}: healthy after ${seconds(took)}, ` +
      `all clients after ${seconds(Date.now() - over)}; last id ${clients.lastId}; ${clients.noticed()}\n${clients.commonErrors(began)}`,
  );
  return took;
}
