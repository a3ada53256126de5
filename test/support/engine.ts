import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ConsistencyLevelEnum, DataType, type MilvusClient, type ResStatus } from "@zilliz/milvus2-sdk-node";
import { FolderTarget } from "../../lib/backups/folder";
import { FORMAT, manifestSchema, type DataManifest, type PortableBackup } from "../../lib/backups/manifest";
import { backupData, type BackupOptions } from "../../lib/backups/portable/backup";
import type { EngineContext, MilvusAccess } from "../../lib/backups/portable/context";
import type { PortableRestore } from "../../lib/backups/portable/destinations";
import { drillData } from "../../lib/backups/portable/drill";
import { restoreData } from "../../lib/backups/portable/restore";

export const ID = { name: "id", data_type: DataType.Int64, is_primary_key: true };
export const VECTOR = { name: "v", data_type: DataType.FloatVector, dim: 4 };
export const TEXT = { name: "text", data_type: DataType.VarChar, max_length: 65_535 };
export const FLAT = { index_type: "FLAT", metric_type: "L2", params: {} };
export const FIRST_RUN = { done: [], onCollection: async () => undefined };
export const RESTORE = { ...FIRST_RUN, dropExisting: true, load: true, dryRun: false };

export type Row = Record<string, unknown>;

export function rows(count: number, more: (id: number) => Row = () => ({})): Row[] {
  return Array.from({ length: count }, (_, id) => ({ id, v: [id, 1, 2, 3], ...more(id) }));
}

/** Throws if the SDK's response has an error. */
export async function ok<T extends ResStatus | { status: ResStatus }>(call: Promise<T>): Promise<T> {
  const reply = await call;
  const status = ("status" in reply ? reply.status : reply) as ResStatus;
  if (status.error_code !== "Success" || status.code) throw new Error(status.reason);
  return reply;
}

export function manifestOf(name: string, data: DataManifest): PortableBackup {
  const cluster = { name: "c", id: "i", milvus: data.server, generation: 1 };
  const manifest = { format: FORMAT, name, job: "j", createdAt: data.read.to.at, cluster, data };
  return manifestSchema.parse(JSON.parse(JSON.stringify(manifest))) as PortableBackup;
}

/** The portable engine with a temporary target, beside an application that uses only Milvus' SDK. */
export class Engine {
  readonly dir = mkdtempSync(join(tmpdir(), "milvus-onprem-engine-"));
  readonly log: string[] = [];
  readonly ctx: EngineContext;

  private constructor(
    milvus: MilvusAccess,
    readonly client: MilvusClient,
  ) {
    const { signal } = new AbortController();
    this.ctx = {
      milvus,
      target: new FolderTarget(this.dir),
      signal,
      log: (text) => void this.log.push(text),
      progress: () => undefined,
    };
  }

  static async on(milvus: MilvusAccess): Promise<Engine> {
    return new Engine(milvus, await milvus.open());
  }

  async close(): Promise<void> {
    await this.client.closeConnection();
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** Backs up one collection under its own name. */
  async backup(
    name: string,
    o: Partial<BackupOptions> = {},
    ctx: Partial<EngineContext> = {},
  ): Promise<PortableBackup> {
    return manifestOf(
      name,
      await backupData({ ...this.ctx, ...ctx }, { ...FIRST_RUN, prefix: name, collections: [name], ...o }),
    );
  }

  restore(manifest: PortableBackup, o: Partial<PortableRestore> = {}, ctx: Partial<EngineContext> = {}) {
    return restoreData({ ...this.ctx, ...ctx }, { ...RESTORE, manifest, prefix: manifest.name, ...o });
  }

  drill(manifest: PortableBackup, ctx: Partial<EngineContext> = {}) {
    return drillData({ ...this.ctx, ...ctx }, { manifest, prefix: manifest.name, mark: "0123456789_1" });
  }

  /** Creates a loaded collection with an index on `v`. */
  async create(
    collection_name: string,
    fields: object[],
    data: Row[],
    { index = FLAT, ...more }: Row = {},
  ): Promise<void> {
    await ok(this.client.createCollection({ collection_name, fields, ...more } as never));
    await ok(this.client.createIndex({ collection_name, field_name: "v", ...(index as object) } as never));
    await ok(this.client.loadCollectionSync({ collection_name }));
    await this.insert(collection_name, data);
  }

  async insert(collection_name: string, data: Row[]): Promise<void> {
    for (let i = 0; i < data.length; i += 1_000)
      await ok(this.client.insert({ collection_name, data: data.slice(i, i + 1_000) } as never));
  }

  async query(collection_name: string, filter: string, more: object = {}): Promise<Row[]> {
    const request = {
      collection_name,
      filter,
      output_fields: ["*"],
      consistency_level: ConsistencyLevelEnum.Strong,
      ...more,
    };
    return (await ok(this.client.query(request))).data;
  }

  async count(name: string, filter = ""): Promise<number> {
    return Number((await this.query(name, filter, { output_fields: ["count(*)"] }))[0]!["count(*)"]);
  }
}
