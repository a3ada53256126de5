/**
 * Everything that we assume about milvus-backup; the files that it writes are in milvus-backup-meta.ts. We had no binary to test it with.
 * It comes from the source code, github.com/zilliztech/milvus-backup at tag v0.5.16 (commit 719e9acb5430, 2026-05-29), and comments here
 * name the file in that repository. The default branch (v0.6, commit f81df44f21a2) has another schema for its configuration, but still
 * reads this one (README.md, "Upgrading an existing configuration file"). .github/workflows/release.yaml pushes images for amd64 and arm64
 * to Docker Hub.
 */

/** It must be named, because the image's entry point is a REST server (Dockerfile). It runs as root in /app. */
export const PROGRAM = "/app/milvus-backup";

/**
 * The part of its configuration that we set (configs/backup.yaml, internal/cfg/cfg.go). Environment variables would take precedence over the file
 * (internal/cfg/load.go). A key like `backupAddress` would default to `address`, so all of them are set.
 */
export interface MilvusBackupConfig {
  readonly log: {
    readonly level: "info";
    /** Logs to standard output. */
    readonly console: true;
    /** Empty: no log file. The default is in /app/logs (internal/log/log.go). */
    readonly file: { readonly filename: "" };
  };
  readonly milvus: {
    readonly address: string;
    readonly port: number;
    readonly user: string;
    readonly password: string;
    /** 0: no TLS, 1: the server has a certificate, 2: the client has one, too (internal/client/milvus/grpc.go). */
    readonly tlsMode: 0 | 1 | 2;
    readonly caCertPath?: string;
    /** Name that the server's certificate must have. */
    readonly serverName?: string;
    readonly mtlsCertPath?: string;
    readonly mtlsKeyPath?: string;
  };
  /** Milvus' own object store, and with the prefix `backup` the one for backups. */
  readonly minio: Storage & BackupStorage & { readonly crossStorage: boolean };
  readonly backup: {
    /** Uses Milvus' management port. If that fails, it logs a warning and continues (core/backup/gc_controller.go). */
    readonly gcPause: { readonly enable: boolean; readonly address?: string };
  };
}

export interface Storage {
  /** "minio", "s3" and "aws" are one client (internal/storage/factory.go); "gcp" and "aliyun" are others. */
  readonly storageType: string;
  /** Without a port; IPv6 without brackets (net.JoinHostPort). */
  readonly address: string;
  readonly port: number;
  readonly region: string;
  readonly accessKeyID?: string;
  readonly secretAccessKey?: string;
  /** Use the role that the cloud gives the VM. */
  readonly useIAM?: boolean;
  readonly useSSL: boolean;
  readonly bucketName: string;
  readonly rootPath: string;
}

export interface BackupStorage {
  readonly backupStorageType: string;
  readonly backupAddress: string;
  readonly backupPort: number;
  readonly backupRegion: string;
  readonly backupAccessKeyID: string;
  readonly backupSecretAccessKey: string;
  readonly backupUseIAM: false;
  readonly backupUseSSL: boolean;
  readonly backupBucketName: string;
  readonly backupRootPath: string;
}

/**
 * Names a file with the store's CA, because the configuration has no key for it. Go reads this file besides the public CAs in /etc/ssl/certs
 * (crypto/x509/root_unix.go of Go 1.25).
 */
export const TRUST_VARIABLE = "SSL_CERT_FILE";

/**
 * Whether the bucket is part of the host name in URLs of this store. This can't be configured: minio-go does it for Amazon, Google and
 * Aliyun, and uses path-style URLs for all others (internal/storage/minio.go sets no BucketLookup).
 */
export function addressesByName(host: string): boolean {
  return /(^|\.)(amazonaws\.com(\.cn)?|googleapis\.com|aliyuncs\.com)$/.test(host);
}

/** cmd/create/create.go, core/backup/func.go. Default: flush-all from Milvus 2.6.11 on, before that one collection after the other. */
export const STRATEGIES = ["meta_only", "skip_flush", "bulk_flush", "serial_flush"] as const;
export type Strategy = (typeof STRATEGIES)[number];

/** Names may have letters, digits and "_", and must not start with a digit (core/backup/func.go, ValidateName). */
export const ATTEMPT = "attempt_";

export function attemptName(attempt: number): string {
  return `${ATTEMPT}${attempt}`;
}

/** Names that can be in a filter or a renaming (internal/filter/filter.go). */
export const NAMEABLE = /^\w+$/;

export interface Named {
  readonly database: string;
  readonly name: string;
}

/** `db.collection` (internal/filter/filter.go, rule 2). */
export function ruleOf({ database, name }: Named): string {
  return `${database}.${name}`;
}

/** `db.*`: every collection of a database (rule 1). */
export function allOf(database: string): string {
  return `${database}.*`;
}

/** `db.` stands for an existing database without its collections (rule 4), so that only rights are restored. */
const NOTHING = "default.";

export interface CreateOptions {
  readonly config: string;
  readonly name: string;
  /** Rules. Empty: everything. Fails if it names a collection that doesn't exist (core/backup/task.go). */
  readonly filter: readonly string[];
  readonly strategy?: Strategy;
  readonly rights: boolean;
}

/** cmd/root/root.go, cmd/create/create.go. Fails if the name exists (core/backup/task.go, prepare). */
export function createCommand({ config, name, filter, strategy, rights }: CreateOptions): string[] {
  return [
    PROGRAM,
    "--config",
    config,
    "create",
    "--name",
    name,
    ...(filter.length > 0 ? ["--filter", filter.join(",")] : []),
    ...(strategy === undefined ? [] : ["--strategy", strategy]),
    ...(rights ? ["--rbac"] : []),
  ];
}

/**
 * cmd/restore/restore.go. The filter applies to the new names (core/restore/task.go). If a collection exists, it fails before it writes
 * anything. Indexes are only restored with --rebuild_index. It doesn't load collections, and doesn't restore aliases or properties of
 * databases (core/restore/coll_ddl_task.go, database_task.go). It imports over gRPC; --use_v2_restore would use REST on the same port.
 */
export function restoreCommand(o: { config: string; name: string; from: Named; to: Named }): string[] {
  const { config, name, from, to } = o;
  const rename = `${ruleOf(from)}:${ruleOf(to)}`;
  return [
    PROGRAM,
    "--config",
    config,
    "restore",
    "--name",
    name,
    "--rename",
    rename,
    "--filter",
    ruleOf(to),
    "--rebuild_index",
  ];
}

/** Restores users with the hashes of their passwords, roles and grants. Existing ones stay as they are (core/restore/conv/conv.go). */
export function restoreRightsCommand({ config, name }: { config: string; name: string }): string[] {
  return [PROGRAM, "--config", config, "restore", "--name", name, "--rbac", "--filter", NOTHING];
}

/** First version of Milvus that can back up and restore rights (docs/user_guide/rbac.md). */
export const RIGHTS_SINCE = "2.4.10";
/** Oldest line of Milvus that it can restore to. It must not be older than the one in the backup (README.md). */
export const RESTORES_TO = 204;

/**
 * Exit code on success. 1 means failure, with the reason in the last line of standard error, after "Error: ". 2 means that it couldn't read its
 * configuration (main.go, cmd/cmd.go, cobra.CheckErr).
 *
 * We delete backups ourselves: the command `delete` fails for an interrupted one, because it first reads the meta file, which is written last
 * (core/del/del.go).
 */
export const DONE = 0;

/** A line of its log. */
export interface LogLine {
  readonly level: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, string>>;
}

const PART = /\[((?:"(?:[^"\\]|\\.)*"|[^[\]"])*)\]/g;

/**
 * Reads `[time] [LEVEL] [file:line] [message] [key=value]…` (internal/log/zap_text_encoder.go). Parts with a space, a bracket, "=" or a
 * quote are quoted as in JSON. Returns undefined for other text.
 */
export function parseLogLine(text: string): LogLine | undefined {
  const parts = [...text.matchAll(PART)].map(([, part]) => part!);
  const [time, level, , message, ...fields] = parts;
  if (time === undefined || message === undefined || !/^[A-Z]+$/.test(level ?? "")) return undefined;
  return { level: level!, message: unquoted(message), fields: Object.fromEntries(fields.map(fieldOf)) };
}

function fieldOf(text: string): [string, string] {
  const at = text.indexOf("=");
  return at < 0 ? [text, ""] : [unquoted(text.slice(0, at)), unquoted(text.slice(at + 1))];
}

function unquoted(text: string): string {
  if (!text.startsWith('"') || !text.endsWith('"')) return text;
  try {
    return JSON.parse(text) as string;
  } catch {
    return text;
  }
}

/** Messages in its log from which we read the progress, and their fields. */
export const SAYS = {
  /** Has `count`, the number of collections (core/backup/task.go). */
  begins: "start backup collections",
  /** Has `ns`, a collection that was copied (core/backup/coll_dml_task.go). */
  copied: "backup segments done",
  /** Has `target_ns`, a collection of which a part was imported (core/restore/coll_task.go). */
  imported: "bulk insert task success",
} as const;
