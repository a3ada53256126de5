import type { ChangeParams, Job, JoinRequest, JoinTerms, PlaceRequest } from "../../api/wire";
import { withPeer, withVm } from "../../cluster/edit";
import type { PeerIdentity } from "../../cluster/identity";
import { sameSpec } from "../../cluster/same";
import type { ClusterSpec } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import type { JobEngine } from "../jobs/engine";
import { hasEnded } from "../jobs/record";
import type { Records, Snapshot } from "../store/records";
import { admitToFormed } from "./admission";
import { certify, keyOf, refuseOtherSetup, termsOf, type Admitted } from "./join-request";

export interface EnrollmentOptions {
  readonly identity: PeerIdentity;
  readonly caPem: string;
  readonly caKeyPem: string;
  /** The current spec. */
  readonly spec: ClusterSpec;
}

const NEXT_PEER = { name: "peer-to-come", address: "peer-to-come.invalid" };

/**
 * Gives VMs their certificates, so that they can join a formed cluster whose peers have the CA's key. To become a peer, a VM then asks the
 * leader for a change of the cluster.
 */
export class Enrollment {
  constructor(private readonly options: EnrollmentOptions) {}

  /** What an additional peer needs. What a VM needs to replace a peer follows from the spec. */
  terms(): JoinTerms {
    const { identity, spec } = this.options;
    const { spec: wanted, problems } = withPeer(spec, NEXT_PEER);
    if (!wanted) throw new Conflict(problems.map(({ message }) => message).join("; "));
    return { ...termsOf(identity, wanted, NEXT_PEER.name, spec.peers), formed: true };
  }

  async join(request: JoinRequest): Promise<Admitted> {
    const { identity, caPem, caKeyPem, spec } = this.options;
    await keyOf(request);
    refuseOtherSetup(request, identity);
    const clockOffsetMs = request.clockMs - Date.now();
    const warnings = admitToFormed(spec, identity, { ...request, clockOffsetMs });
    const certificates = await certify(request, spec, { certPem: caPem, keyPem: caKeyPem });
    const { length: joined } = spec.peers;
    const expected = joined + (spec.peers.some(({ name }) => name === request.name) ? 0 : 1);
    return { clusterId: identity.clusterId, ...certificates, expected, joined, warnings };
  }
}

export interface FormedCluster {
  readonly records: Pick<Records, "read">;
  readonly jobs: Pick<JobEngine, "submit">;
}

/** Starts the job that makes a VM a peer, or returns the one that already does that. */
export async function addVm(
  { records, jobs }: FormedCluster,
  { idempotencyKey, ...vm }: PlaceRequest,
): Promise<Job> {
  const now = await records.read();
  const from = now.spec?.value.spec;
  if (!from) throw new Conflict("the cluster is not formed yet: see GET /form");
  const { spec: to, problems } = withVm(from, vm);
  const errors = problems.filter(({ severity }) => severity === "error");
  if (!to) throw new Conflict(errors.map(({ message }) => message).join("; "));
  const running = unfinishedJobTo(now, to);
  if (running) return running;
  const params = { from, to, unfinished: now.change?.value.spec };
  return (await jobs.submit({ type: "converge", params, idempotencyKey })).job;
}

function unfinishedJobTo({ jobs }: Snapshot, to: ClusterSpec): Job | undefined {
  const isMeant = ({ type, params }: Job): boolean =>
    type === "converge" && sameSpec(params.to as ChangeParams["to"], to);
  return [...jobs.values()].map(({ value }) => value).find((job) => !hasEnded(job) && isMeant(job));
}
