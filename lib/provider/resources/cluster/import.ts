import type { ImportId, ImportLogin } from "../../../cluster/import-id";
import { inputOf } from "../../../cluster/input";
import { sameSpec, withoutInstances } from "../../../cluster/same";
import type { ClusterSpec } from "../../../cluster/spec";
import { findFamily } from "../../../cluster/version";
import { type Context, failure } from "../../framework";
import {
  type Look,
  lookAtVm,
  type Member,
  memberAt,
  readId,
  secretAttributes,
  sshModel,
} from "../import/member";
import { idOfMember, type PeerReference } from "../peer-reference";
import { LOOK_SECONDS, withSessions } from "../peer-session";
import { remember } from "./changes";
import { accessOf, described } from "./described";
import { specAttributes, specOf } from "./follow";
import { sessionsFor } from "./peers";
import { recorded } from "./recording";
import { clusterAttributes, type ClusterModel } from "./schema";
import { outsideAttributes } from "./secrets";

/** Imports a formed cluster from what its peers report. */
export async function importCluster(text: string, c: Context): Promise<Partial<ClusterModel>> {
  const id = readId("milvus_cluster", text);
  const member = await memberAt(id, c.signal);
  const { spec } = member.inForce;
  remember(c.private, member.inForce);
  const input = inputOf(known(spec));
  const peers = await referencesOf(member, id, c);
  // The constructs always set it, even if it is empty.
  const said = specAttributes({ ...input, security: input.security ?? {} });
  const found = { ...NOTHING, ...said, peers, ...secretsOf(member) } as ClusterModel;
  refuseOther(found, spec);
  if (member.unrecorded) await endForming(found, c);
  return { ...found, id: found.cluster_id, ...accessOf(found), ...described(spec) };
}

/** Forming the cluster was interrupted. Now it is in the state, so destroying a milvus_peer must not clean the VM any more. */
async function endForming(found: ClusterModel, { signal, diagnostics }: Context): Promise<void> {
  const sessions = sessionsFor(found, { signal, timeoutSeconds: LOOK_SECONDS });
  await withSessions(sessions, () => recorded(sessions, diagnostics));
}

const NOTHING = Object.fromEntries(Object.keys(clusterAttributes).map((name) => [name, null]));

function known(spec: ClusterSpec): ClusterSpec {
  if (findFamily(spec.version)) return spec;
  throw failure(
    `Milvus ${spec.version} of cluster ${spec.name} is not known to this release`,
    "A newer release installed it. Import the cluster with that release.",
  );
}

/** Refuses an import that doesn't match the current spec: the next apply would change the cluster. */
function refuseOther(said: ClusterModel, spec: ClusterSpec): void {
  const asked = specOf(said, spec);
  if (asked && sameSpec({ ...asked, secrets: spec.secrets }, withoutInstances(spec))) return;
  throw failure(
    `Cluster ${spec.name} has settings that a program can't express`,
    "Another release formed or changed it. Import it with that release first, and then use this one.",
  );
}

function secretsOf({ cluster, stored, identity, caPem, token }: Member): Partial<ClusterModel> {
  return {
    cluster_id: identity.clusterId,
    ca_cert_pem: caPem,
    token,
    ...secretAttributes(cluster),
    ...outsideAttributes(cluster.external),
    registry_auth: stored.registryAuth ?? null,
    alert_webhook_url: stored.alertWebhookUrl ?? null,
  };
}

/** All members with their logins. Those that the id doesn't name have the login of the first one, at their own address. */
async function referencesOf(first: Member, id: ImportId, c: Context): Promise<PeerReference[]> {
  const { peers, ...spec } = first.inForce.spec;
  const [asked, ...others] = id.peers;
  const named = await Promise.all(others.map((login) => lookAt(login, first, c)));
  const inputs = inputOf({ ...spec, peers }).peers;
  return Promise.all(
    peers.map(async (peer, i) => {
      const { name, address } = peer;
      const known = [first, ...named].find((look) => look?.identity.name === name);
      const login = { ...asked, host: address, hostKey: undefined };
      const look = known ?? (await lookAt(login, first, c));
      return {
        name,
        address,
        roles: inputs[i]?.roles ?? null,
        ssh: look?.ssh ?? sshModel(login, address),
        peer_id: idOfMember(first.identity.clusterId, peer),
        host_key: look?.hostKey ?? null,
        jump_host_key: look?.jumpHostKey ?? null,
      };
    }),
  );
}

/** Undefined if the peer can't be reached. An apply that reaches it will record its host key. */
async function lookAt(login: ImportLogin, first: Member, c: Context): Promise<Look | undefined> {
  try {
    const look = await lookAtVm(login, c.signal);
    refuseStranger(look, first);
    return look;
  } catch (error) {
    c.signal.throwIfAborted();
    const { HostError } = await import("../../../host/index.js");
    if (!(error instanceof HostError)) throw error;
    c.diagnostics.warning(
      `${login.host} could not be inspected`,
      `${error.message}. It is imported with the login of ${first.identity.name}, at its own address. If its login is different, ` +
        "add it to the id.",
    );
    return undefined;
  }
}

function refuseStranger({ identity }: Look, { identity: own }: Member): void {
  if (identity.clusterId === own.clusterId) return;
  throw failure(
    `${identity.name} at ${identity.address} belongs to cluster ${identity.clusterId}`,
    `${own.name} is a peer of ${own.clusterId}. Name peers of one cluster.`,
  );
}
