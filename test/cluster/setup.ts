/** Jest adds this to every file of this folder. A file that breaks the shared cluster fails, and the next one gets a new cluster. */
import { Lab } from "../../lab";
import { findNetwork } from "../../lab/network";
import { untilHealthy } from "../support/peers";
import { SHARED } from "../support/shared-lab";

afterAll(async () => {
  if (!(await findNetwork(SHARED))) return;
  const lab = await Lab.attach(SHARED);
  await untilHealthy(lab, lab.vm(1)).catch(async (error: Error) => {
    await lab.down();
    throw new Error(`this file has left the shared cluster broken: ${error.message}`);
  });
}, 10 * 60_000);
