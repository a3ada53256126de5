import { DaemonError } from "../../api/transport";
import type { RecordsReply } from "../../api/wire";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import type { Log } from "../../util/log";
import { messageOf } from "../../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";
import { derivedKey } from "../identity/secrets";
import type { RecordTrust } from "./signature";

/** How often to ask again once another daemon has answered. */
const EVERY_MS = 10_000;
/** How long to wait until any other daemon answers. After a disaster there may be none. */
const WAIT_TIMEOUT_MS = 30_000;

export interface SignedSinceOptions extends PeriodicTaskOptions {
  /** Name of this peer. */
  readonly self: string;
  readonly spec: () => ClusterSpec;
  /** Asks another peer's daemon. Must fail if something else answers at its address. */
  readonly ask: (peer: PeerAddress) => Promise<RecordsReply>;
  readonly secrets: () => Promise<ClusterSecrets | undefined>;
  /** On this peer's own disk, because whoever controls etcd must not be able to change it. */
  readonly memory: SignedSinceMemory;
  readonly leads: () => boolean;
  /** The current revision of etcd, from a quorum. */
  readonly revision: () => Promise<string>;
  readonly log: Pick<Log, "info" | "warn">;
  /** @default 10000 */
  readonly everyMs?: number;
}

export interface SignedSinceMemory {
  readonly signedSince: string | undefined;
  rememberSignedSince(revision: string): Promise<void>;
}

/** "older": it answers, but its release signs nothing. Undefined: no answer. */
type Answer = RecordsReply | "older" | undefined;

/**
 * Finds out from which revision of etcd on only signed records count. Daemons of 0.1.0 sign nothing, so the leader sets it once all
 * daemons do. The others, also a peer that is new or has lost its disk, learn it from each other.
 */
export class SignedSince extends PeriodicTask<SignedSinceOptions> implements RecordTrust {
  protected override readonly tickMs = 1_000;
  secret: Buffer | undefined;
  private hear!: () => void;
  private readonly heard = new Promise<void>((resolve) => (this.hear = resolve));
  private readonly waitUntilMs: number;
  private nextMs = -Infinity;

  constructor(o: SignedSinceOptions) {
    super(o);
    this.waitUntilMs = this.now() + WAIT_TIMEOUT_MS;
  }

  get signedSince(): string | undefined {
    return this.options.memory.signedSince;
  }

  /** A peer that doesn't know the revision asks the others before it uses any record. */
  async ready(): Promise<void> {
    if (!this.secret) {
      const secrets = await this.options.secrets();
      this.secret = secrets && derivedKey(secrets, "records");
    }
    if (this.signedSince === undefined) await this.heard;
  }

  /** Ends all waits for an answer, too. */
  override async stop(): Promise<void> {
    this.hear();
    await super.stop();
  }

  async tick(): Promise<void> {
    // It never changes once it is known.
    if (this.signedSince !== undefined) return void this.stop();
    if (this.now() < this.nextMs) return;
    try {
      await this.learn();
    } catch (error) {
      this.options.log.warn(
        `can't determine yet whether all daemons sign their records: ${messageOf(error)}`,
      );
    }
  }

  private async learn(): Promise<void> {
    const { spec, self, memory, log } = this.options;
    const others = spec().peers.filter(({ name }) => name !== self);
    const answers = await Promise.all(others.map((peer) => this.ask(peer)));
    const since = known(answers) ?? (await this.set(answers));
    if (since !== undefined) {
      await memory.rememberSignedSince(since);
      log.info(
        `records in etcd that are newer than revision ${since} are ignored unless a daemon has signed them`,
      );
    }
    const hasHeard = others.length === 0 || answers.some((answer) => answer !== undefined);
    if (!hasHeard && this.now() < this.waitUntilMs) return;
    this.hear();
    this.nextMs = this.now() + (this.options.everyMs ?? EVERY_MS);
  }

  private async set(answers: readonly Answer[]): Promise<string | undefined> {
    const allSign = answers.every((answer) => answer !== undefined && answer !== "older");
    return allSign && this.options.leads() ? this.options.revision() : undefined;
  }

  private ask(peer: PeerAddress): Promise<Answer> {
    return this.options.ask(peer).catch((error: unknown) => {
      const isOlder = error instanceof DaemonError && error.status === 404;
      return isOlder ? "older" : undefined;
    });
  }
}

function known(answers: readonly Answer[]): string | undefined {
  return answers.flatMap((answer) => (typeof answer === "object" ? (answer.signedSince ?? []) : []))[0];
}
