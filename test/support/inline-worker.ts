import type { BackupStores } from "../../lib/backups/stores";
import { runOperation } from "../../lib/backups/worker/operations";

/** Runs the engine in this process, so that it uses a test's target and Milvus. services/backup-worker tests the real worker. */
export function withInlineWorker<S extends Pick<BackupStores, "target" | "milvus">>(
  stores: S,
): S & Pick<BackupStores, "worker"> {
  const worker: BackupStores["worker"] = ({ spec, secrets, address, ...ctx }, operation, options) => {
    const milvus = stores.milvus(address, secrets.milvusRootPassword);
    return runOperation({ ...ctx, milvus, target: stores.target(spec, secrets) }, operation, options);
  };
  return { ...stores, worker };
}
