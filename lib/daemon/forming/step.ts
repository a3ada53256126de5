import type { BackupStores } from "../../backups/stores";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec } from "../../cluster/spec";
import type { Docker, RegistryAuth } from "../../docker/interface";
import type { EtcdMembership } from "../../etcd/interface";
import type { Store } from "../../etcd/interface";
import type { Milvus } from "../../milvus/interface";
import type { Space } from "../../plan/disk";
import type { Drift } from "../../plan/drift";
import type { FormStep } from "../../plan/form";
import type { EtcdMember } from "../../render";
import type { Http } from "../../util/http";
import { messageOf, until } from "../../util/wait";
import type { Firewall } from "../firewall/host-firewall";
import type { ImageCopies } from "../images/copies";

/** The systems outside the daemon that steps use. Tests replace them by stand-ins. */
export interface Adapters {
  readonly docker: Docker;
  readonly imageCopies: Pick<ImageCopies, "copy" | "coming">;
  readonly http: Http;
  readonly milvus: Milvus;
  readonly backups: BackupStores;
  readonly store: Store;
  readonly membership: EtcdMembership;
  readonly files: RenderedFiles;
  readonly firewall: Firewall;
  /** Why this VM can't hold a virtual IP (`10.0.0.10/24`), if it can't. */
  readonly obstacleTo: (virtualIp: string) => Promise<string | undefined>;
  /** Term of this peer while it leads, else undefined. */
  readonly term: () => string | undefined;
}

/** Describes how a file differs from what it should be, without its content. */
export interface FileDifference {
  readonly name: string;
  readonly expected: string;
  readonly found: string;
}

export interface SpaceAt extends Space {
  /** The same for all directories of one file system. */
  readonly device: number | string;
}

/** The rendered configuration of this peer and its data directories, on disk. */
export interface RenderedFiles {
  /** Whether the files on disk are exactly those of the spec. */
  upToDate(spec: ClusterSpec, secrets: ClusterSecrets): Promise<boolean>;
  /** Files that differ from those of the spec, and files that the spec does not have. */
  differences(spec: ClusterSpec, secrets: ClusterSecrets): Promise<FileDifference[]>;
  /** Returns the names of the files that have changed. `joins`: all members of etcd, if this peer's own is about to join them. */
  write(spec: ClusterSpec, secrets: ClusterSecrets, joins?: readonly EtcdMember[]): Promise<string[]>;
  isDirectory(path: string): Promise<boolean>;
  /** Files and directories that are missing, apart from rendered files. */
  lost(spec: ClusterSpec): Promise<Drift[]>;
  /** Space on the file system of a directory; undefined if there is no such directory. */
  space(path: string): Promise<SpaceAt | undefined>;
  /** Creates a data directory. One that is missing or empty gets this owner. */
  makeDataDir(path: string, mode: number, uid: number, gid: number): Promise<void>;
  /** Removes the rendered configuration; data stays. */
  removeRendered(): Promise<void>;
  /** Removes the data of this peer, but no mount point. */
  removeDataDirs(spec: ClusterSpec | undefined): Promise<void>;
}

export interface StepContext {
  readonly spec: ClusterSpec;
  readonly specDigest: string;
  readonly secrets: ClusterSecrets;
  readonly registryAuth?: RegistryAuth;
  readonly identity: PeerIdentity;
  readonly adapters: Adapters;
  readonly signal: AbortSignal;
  /** Shows what the step is waiting for right now. */
  readonly detail: (text: string) => void;
}

/** Carries out one kind of step. `run` may be called again after a failure, or a crash, at any point. */
export interface StepExecutor {
  isDone(ctx: StepContext): Promise<boolean>;
  run(ctx: StepContext): Promise<void>;
}

/** A problem that another try doesn't fix: somebody has to decide something first. */
export class Refusal extends Error {}

/** How long the leader tries to do a step that it does for all, and how long the other peers wait for it. */
const LEADER_DEADLINE_MS = 180_000;

/** Runs a step, unless it is done already. */
export async function runStep(step: FormStep, executor: StepExecutor, ctx: StepContext): Promise<void> {
  if (step.once) await runOnce(step.title, executor, ctx);
  else if (!(await isDone(executor, ctx))) await executor.run(ctx);
}

/**
 * Runs a step that only the leader does. The other peers wait for the step's result, not for a message of the leader, so the leader may change
 * meanwhile.
 */
async function runOnce(what: string, executor: StepExecutor, ctx: StepContext): Promise<void> {
  let refusal: Refusal | undefined;
  const missing = async (): Promise<string | undefined> => {
    try {
      if (await isDone(executor, ctx)) return undefined;
      if (ctx.adapters.term() === undefined) return "the leader has not done it yet";
      await executor.run(ctx);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refusal = error;
    }
    return undefined;
  };
  const limits = { deadlineMs: LEADER_DEADLINE_MS, everyMs: 500, works: true };
  await until(missing, { what, ...limits, signal: ctx.signal, onDetail: ctx.detail });
  if (refusal) throw refusal;
}

/** A check that fails counts as "not done": the step itself then reports why. */
async function isDone(executor: StepExecutor, ctx: StepContext): Promise<boolean> {
  try {
    return await executor.isDone(ctx);
  } catch (error) {
    if (error instanceof Refusal) throw error;
    ctx.detail(messageOf(error));
    return false;
  }
}
