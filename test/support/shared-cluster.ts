import { Lab, type LabOptions } from "../../lab";
import { selectedMilvus } from "../../lab/selected-milvus";
import { dataCentre, selectionOf } from "../../tools/data-centre";
import { Deployment, type Variation } from "./deployment";
import { untilHealthy } from "./peers";
import { SHARED } from "./shared-lab";

export interface SharedCluster {
  readonly lab: Lab;
  readonly deployment: Deployment;
}

type Wanted = Variation | ((lab: Lab) => Variation);

/** A free address in the lab's network. */
export const virtualIpOf = (lab: Lab): string => lab.host.address.replace(/\d+$/, "10");

/**
 * A healthy cluster of three peers: the one that the last test file has left if it can be made healthy again, otherwise a new one. `milvus`
 * is for tests that depend on that version: they ignore MILVUS_ONPREM_LAB_MILVUS.
 */
export async function sharedCluster(variation?: Wanted, milvus?: "2.3.5"): Promise<SharedCluster> {
  const options = { name: SHARED, milvus: milvus && [milvus] };
  const version = milvus ? undefined : selectedMilvus()?.version;
  const reused = async (): Promise<SharedCluster> => {
    await Lab.attach(SHARED);
    if (selectionOf(SHARED) !== version) throw new Error("the last one runs another Milvus");
    return deployed(Deployment.open, options, variation);
  };
  const found = await reused().catch((error: Error) =>
    console.log(`a new cluster is needed: ${error.message}`),
  );
  if (found) return found;
  await Lab.remove(SHARED);
  return deployed(Deployment.create, options, variation);
}

async function deployed(
  deploymentOf: typeof Deployment.open,
  options: LabOptions,
  variation?: Wanted,
): Promise<SharedCluster> {
  const centre = await dataCentre(options);
  const { lab } = centre;
  const deployment = deploymentOf(SHARED, centre);
  await deployment.synth(typeof variation === "function" ? variation(lab) : variation);
  await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
  await untilHealthy(lab, lab.vm(1));
  return { lab, deployment };
}
