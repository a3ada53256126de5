import { Lab } from "../../lab";
import { dataCentre } from "../../tools/data-centre";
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

/** A healthy cluster of three peers: the one that the last test file has left if it can be made healthy again, otherwise a new one. */
export async function sharedCluster(variation?: Wanted): Promise<SharedCluster> {
  const found = await Lab.attach(SHARED)
    .then(() => deployed(Deployment.open, variation))
    .catch((error: Error) => console.log(`a new cluster is needed: ${error.message}`));
  if (found) return found;
  await Lab.remove(SHARED);
  return deployed(Deployment.create, variation);
}

async function deployed(deploymentOf: typeof Deployment.open, variation?: Wanted): Promise<SharedCluster> {
  const centre = await dataCentre({ name: SHARED });
  const { lab } = centre;
  const deployment = deploymentOf(SHARED, centre);
  await deployment.synth(typeof variation === "function" ? variation(lab) : variation);
  await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
  await untilHealthy(lab, lab.vm(1));
  return { lab, deployment };
}
