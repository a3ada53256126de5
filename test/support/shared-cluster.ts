import { Lab } from "../../lab";
import { findNetwork } from "../../lab/network";
import { selectedMilvus } from "../../lab/selected-milvus";
import { dataCentre, selectionOf } from "../../tools/data-centre";
import { Deployment, type Variation } from "./deployment";
import { untilHealthy } from "./peers";
import { SHARED } from "./shared-lab";

export interface SharedCluster {
  readonly lab: Lab;
  readonly deployment: Deployment;
}

/** A free address in the lab's network. */
export const virtualIpOf = (lab: Lab): string => lab.host.address.replace(/\d+$/, "10");

/** A setting that the cluster doesn't use, with a value that nothing else contains. */
export const SECRET_SETTING = { "proxy.accessLog.formatters.base.format": "sesame-6f1c0d" };

/**
 * A healthy cluster of three peers with a virtual IP: the one that the last test file has left, if there is one. `milvus` is for tests that
 * depend on that version: they ignore MILVUS_ONPREM_LAB_MILVUS.
 */
export async function sharedCluster(variation?: Variation, milvus?: "2.3.5"): Promise<SharedCluster> {
  const { lab, deployment } = await sharedVms(milvus);
  await deployment.synth(variation);
  if (!deployment.isApplied) {
    const { code, output } = await deployment.apply();
    if (code !== 0) throw new Error(`can't apply the shared cluster:\n${output}`);
  }
  await untilHealthy(lab, lab.vm(1));
  return { lab, deployment };
}

/** The same, but applies nothing. */
export async function sharedVms(milvus?: "2.3.5"): Promise<SharedCluster> {
  const version = milvus ? undefined : selectedMilvus()?.version;
  const isReusable = (await findNetwork(SHARED)) !== undefined && selectionOf(SHARED) === version;
  if (!isReusable) await Lab.remove(SHARED);
  const centre = await dataCentre({ name: SHARED, milvus: milvus && [milvus] });
  const { lab } = centre;
  const deployment = isReusable ? Deployment.open(SHARED, centre) : Deployment.create(SHARED, centre);
  deployment.defaults = { virtualIp: `${virtualIpOf(lab)}/24`, cluster: { secretConfig: SECRET_SETTING } };
  return { lab, deployment };
}
