import type { FormRequest, StatusReply } from "../../../api/wire";
import { sameSpec, withDaemonOf, withoutInstances } from "../../../cluster/same";
import type { ClusterSpec } from "../../../cluster/spec";
import { differences } from "../../../plan/change";
import { failure, type CreateContext } from "../../framework";
import { log } from "../../log";
import { soonest, withSessions, type PeerSession } from "../peer-session";
import { accessOf, described, knownOf, seen } from "./described";
import { compiled, refuse } from "./desired";
import { checkHosts, form, sessionsFor, settledStatus } from "./peers";
import { creation } from "./plan";
import { untilRecorded } from "./recording";
import { restore } from "./restore";
import { DEFAULT_CREATE_SECONDS, type ClusterAttributes, type ClusterModel } from "./schema";
import { secretProblems } from "./secrets";
import { specInput } from "./spec-input";
import { warnOfSupervisor } from "./supervisor-warnings";

export async function createCluster(c: CreateContext<ClusterAttributes>): Promise<Partial<ClusterModel>> {
  const { planned, signal } = c;
  const wanted = compiled(planned);
  refuse(secretProblems(planned, specInput(planned)));
  const sessions = sessionsFor(planned, { signal });
  return withSessions(sessions, async () => {
    await checkHosts(sessions, wanted);
    const spec = await specToForm(sessions, wanted);
    const status = await untilRecorded(sessions, { isNew: spec === wanted, diagnostics: c.diagnostics }, () =>
      formed(c, sessions, spec),
    );
    warnOfSupervisor(c.diagnostics, status);
    return {
      id: planned.cluster_id,
      // As planned. The next refresh reads the current state.
      rollout: creation(planned, wanted),
      ...described(wanted),
      ...accessOf(planned),
      ...seen(status),
    };
  });
}

async function formed(
  { planned, signal }: CreateContext<ClusterAttributes>,
  sessions: readonly PeerSession[],
  spec: ClusterSpec,
): Promise<StatusReply> {
  log.info(`forming ${spec.name} on ${spec.peers.map((p) => p.name).join(", ")}`);
  const timeoutSeconds = planned.timeouts?.create ?? DEFAULT_CREATE_SECONDS;
  await form(sessions, formRequest(planned, spec), { timeoutSeconds, signal });
  const status = await settledStatus(sessions, signal);
  const { restore_from: from } = planned;
  const allowUnencrypted = from?.allow_unencrypted ?? undefined;
  if (from) await restore(sessions, { backup: from.backup, allowUnencrypted, timeoutSeconds, signal });
  return status;
}

function formRequest(m: ClusterModel, spec: ClusterSpec): FormRequest {
  const { backup: restoreFrom, allow_unencrypted: allow } = m.restore_from ?? {};
  // Sent only if true: an older daemon refuses a field that it doesn't know.
  return { spec, ...knownOf(m), restoreFrom, ...(allow ? { allowUnencrypted: true } : {}) };
}

/**
 * The spec for forming the cluster. If the peers are a formed cluster already, and only the state was lost, it is the current spec. Throws if the
 * program differs from it, because forming doesn't change a formed cluster.
 */
async function specToForm(sessions: readonly PeerSession[], wanted: ClusterSpec): Promise<ClusterSpec> {
  const found = await soonest(sessions, ({ daemon }) => daemon.spec()).catch(() => undefined);
  if (!found?.spec) return wanted;
  const inForce = withoutInstances(withDaemonOf(found.spec, wanted));
  if (sameSpec(inForce, wanted)) return found.spec;
  throw failure(
    `Cluster ${wanted.name} is formed already, but is not in this state`,
    `The program differs from the cluster: ${differences(inForce, wanted).join("; ")}.\nNothing was changed. Import the ` +
      "cluster (importFrom, docs/guides/import.md); the next plan then shows how it would change.",
  );
}
