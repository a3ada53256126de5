import { join } from "node:path";
import type { PortableBackup } from "../../lib/backups/manifest";
import { backupTarget } from "../../lib/backups/stores";
import type { BackupTarget } from "../../lib/backups/target";
import type { Operation, OptionsOf, ResultOf, WorkerContext } from "../../lib/backups/worker/operations";
import { processWorker } from "../../lib/backups/worker/parent";
import type { ClusterSecrets } from "../../lib/cluster/secrets";
import type { ClusterSpec } from "../../lib/cluster/spec";
import { DAEMON_ENVIRONMENT } from "../../lib/host/daemon";
import { PROGRAM } from "../../lib/host/own-program";
import { must, ROOT, bin } from "../../tools/exec";
import { FIRST_RUN, manifestOf, RESTORE } from "./engine";
import type { MinioPools } from "./minio-pools";
import { PASSWORD, StandaloneMilvus } from "./standalone-milvus";
import { KEYS, specWithTarget, targetMinio } from "./target-minio";

type RunOptions = Partial<WorkerContext> & { readonly memoryMib?: number };

/** The built worker process, started as a daemon starts it, between a real Milvus and a real MinIO with TLS. */
export class RealWorker {
  /** Peak resident size of the last worker process. */
  peakMib = 0;

  private constructor(
    readonly milvus: StandaloneMilvus,
    private readonly minio: MinioPools,
    private readonly spec: ClusterSpec,
    readonly secrets: ClusterSecrets,
  ) {}

  /** Encryption needs the most memory. */
  static async start({ encrypted = false, shared = false } = {}): Promise<RealWorker> {
    await must(bin("tsx"), ["tools/build.ts"]);
    Object.assign(process.env, DAEMON_ENVIRONMENT, { NODE_OPTIONS: process.env.NODE_OPTIONS ?? "" });
    const [milvus, minio] = await Promise.all([
      shared ? StandaloneMilvus.shared() : StandaloneMilvus.start(),
      targetMinio(),
    ]);
    const { generateX25519Identity } = await import("age-encryption");
    const external = { ...KEYS.external, backupIdentity: await generateX25519Identity() };
    const spec = specWithTarget(minio, "vectors", {}, encrypted ? { encryption: "age" } : {});
    return new RealWorker(milvus, minio, spec, { ...KEYS, milvusRootPassword: PASSWORD, external });
  }

  async stop(): Promise<void> {
    await Promise.all([this.milvus.stop(), this.minio.stop()]);
  }

  get target(): BackupTarget {
    return backupTarget(this.spec, this.secrets, { caPem: "" });
  }

  run<O extends Operation>(operation: O, options: OptionsOf<O>, o: RunOptions = {}): Promise<ResultOf<O>> {
    const { memoryMib, ...own } = o;
    this.peakMib = 0;
    const onMemory = (mib: number): void => void (this.peakMib = Math.max(this.peakMib, Math.ceil(mib)));
    const worker = processWorker({ program: join(ROOT, "dist", PROGRAM), caPem: "", memoryMib, onMemory });
    const { spec, secrets, milvus } = this;
    const quiet = { signal: new AbortController().signal, log: () => undefined, progress: () => undefined };
    return worker({ spec, secrets, address: milvus.address, ...quiet, ...own }, operation, options);
  }

  /** Backs up one collection under its own name. */
  async backup(name: string, o?: RunOptions): Promise<PortableBackup> {
    return manifestOf(name, await this.run("backup", { ...FIRST_RUN, prefix: name, collections: [name] }, o));
  }

  /** Restores it as NAME_restored. */
  restore(manifest: PortableBackup, { load = true } = {}): Promise<ResultOf<"restore">> {
    const { name } = manifest;
    const rename = { [name]: `${name}_restored` };
    return this.run("restore", { ...RESTORE, manifest, prefix: name, rename, load });
  }
}
