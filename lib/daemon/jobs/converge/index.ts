import type { ChangeParams } from "../../../api/wire";
import { backupOf, planChange } from "../../../plan/change";
import type { ChangeStep, ChangeStepKind } from "../../../plan/step";
import { changeParams as params } from "../../../api/schemas/changes";
import { BadJob, type JobStep, type JobType } from "../type";
import { backup, reach } from "./backups";
import { renew } from "./certificates";
import { check } from "./check";
import { pull, recreateInTurn, recreateTogether, start, write } from "./containers";
import type { ChangeExecutor } from "./context";
import { emptyPool, keepPool } from "./empty-pool";
import { beginPulsar, emptyPulsar } from "./empty-pulsar";
import { allowMilvus, joinEtcd, leaveEtcd, rejoinEtcd } from "./etcd";
import { commit, verify } from "./finish";
import { movePulsar } from "./move-pulsar";
import { checkVirtualIp, loadFirewall, movePorts } from "./network";
import { admit, dismiss, stop } from "./peers";
import { heal, repair } from "./repair";
import { grant, revoke } from "./replace-secrets";
import { switchToWoodpecker } from "./write-ahead-log";

/** Brings a formed cluster to another spec, with exactly the steps that its plan shows. */
export const converge: JobType<ChangeParams> = {
  name: "converge",
  title: "Bring the cluster to another spec, step by step, without downtime where its layout allows",
  params,
  lock: "topology",
  // Two jobs that load and release collections would disturb each other's reads.
  alsoLocks: ({ from, to, unfinished }) => {
    const step = backupOf(from, to, unfinished);
    if (!step) return [];
    return step.data ? ["etcd-snapshots", "backups"] : ["etcd-snapshots"];
  },
  steps: ({ from, to, unfinished, drift }) => {
    const { steps, refusals } = planChange(from, to, unfinished, drift);
    if (refusals.length > 0)
      throw new BadJob(refusals.map((r) => `/params/to: ${r.path}: ${r.message}`).join("; "));
    return steps.map(jobStep);
  },
};

function jobStep(step: ChangeStep): JobStep<ChangeParams> {
  const executor = EXECUTORS[step.kind];
  return {
    name: step.name,
    title: step.title,
    isDone: async (ctx) => (await executor.isDone?.(ctx, step)) ?? false,
    run: (ctx) => executor.run(ctx, step),
  };
}

/** The kinds of steps in a plan, in about the order in which they run. */
const EXECUTORS: Readonly<Record<ChangeStepKind, ChangeExecutor>> = {
  repair,
  check,
  reach,
  address: checkVirtualIp,
  firewall: loadFirewall,
  admit,
  renew,
  pull,
  backup,
  joinEtcd,
  rejoinEtcd,
  grant,
  allow: allowMilvus,
  emptyPulsar,
  beginPulsar,
  movePulsar,
  changeLog: switchToWoodpecker,
  movePorts,
  restart: recreateInTurn,
  restartTogether: recreateTogether,
  start,
  write,
  heal,
  emptyPool,
  keepPool,
  stop,
  leaveEtcd,
  dismiss,
  revoke,
  verify,
  commit,
};
