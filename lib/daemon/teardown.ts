import type { TeardownRequest } from "../api/wire";
import type { Compose } from "../docker/interface";
import type { Firewall } from "./firewall/host-firewall";
import type { Formation } from "./forming/formation";
import type { RenderedFiles } from "./forming/step";
import type { SecretsFile } from "./identity/secrets";
import type { StateStore } from "./state";

export interface TeardownOptions {
  readonly formation: Formation;
  readonly state: StateStore;
  readonly secrets: SecretsFile;
  readonly compose: Compose;
  readonly files: RenderedFiles;
  readonly firewall: Pick<Firewall, "remove">;
  /** Stops everything that depends on the cluster, such as the election and connections. */
  readonly leave: () => Promise<void>;
}

/** Enough for Milvus' roles to end their sessions. All others only lose data that is deleted anyway. */
const DELETING_SECONDS = 5;

/** Takes this peer back to `unjoined`. Each part may be gone already, so it can be repeated after any failure. */
export async function teardown(o: TeardownOptions, { deleteData }: TeardownRequest): Promise<void> {
  const { spec } = o.state.current;
  await o.formation.reset();
  await o.leave();
  await o.compose.down(deleteData ? DELETING_SECONDS : undefined);
  await o.firewall.remove();
  await o.files.removeRendered();
  if (deleteData) await o.files.removeDataDirs(spec);
  await o.secrets.remove();
  // Last, so that a teardown that failed halfway still knows which cluster it was.
  await o.state.change({ state: "unjoined" });
}
