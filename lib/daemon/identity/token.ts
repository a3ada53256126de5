import { join } from "node:path";
import type { PeerIdentity } from "../../cluster/identity";
import type { DaemonConfig } from "../config";
import { writeAtomic } from "../../util/files";
import { Serial } from "../../util/serial";
import type { Records, Snapshot, TokenRecord } from "../store/records";
import { messageOf, within } from "../../util/wait";

export interface TokenOptions {
  readonly config: Pick<DaemonConfig, "identity" | "configDir">;
  /** One sentence on each change. */
  readonly onChange: (sentence: string) => void;
}

/** Time for etcd to say which token is valid. After that, a daemon that has just started uses its file. */
const LEARN_MS = 5_000;

/**
 * The one bearer token that this peer accepts: that of its identity file until the daemons have agreed on another. There is never a second: the
 * old token ends when the new one begins.
 */
export class TokenInForce {
  private record: TokenRecord;
  private onDisk: string;
  private readonly writes = new Serial();

  constructor(private readonly options: TokenOptions) {
    this.onDisk = options.config.identity.tokenSha256;
    this.record = { generation: 0, sha256: this.onDisk };
  }

  /** Its generation counts the rotations that this peer knows of; 0 while it uses its identity file. */
  get current(): TokenRecord {
    return this.record;
  }

  /** SHA-256 (hex) that a token must have. */
  get sha256(): string {
    return this.record.sha256;
  }

  /** Reads what the daemons have agreed on, before anybody is let in. Uses the file if etcd doesn't answer in time. */
  async learn(records: Pick<Records, "read">, ms: number = LEARN_MS): Promise<void> {
    try {
      await this.see(await within(ms, "the current token", records.read()));
    } catch (error) {
      this.options.onChange(`uses the token of its identity file until etcd responds: ${messageOf(error)}`);
    }
  }

  /** Uses every token that the daemons agree on from now on. Returns how to stop. */
  follow(records: Pick<Records, "onChange">): () => void {
    return records.onChange((snapshot) => {
      this.see(snapshot).catch((error: unknown) => this.options.onChange(messageOf(error)));
    });
  }

  /**
   * Uses this token at once, and writes it to the identity file, so that it is still valid after a restart without etcd. Ignores a token that is older
   * than the current one. Throws if it can't be written, but uses it anyway.
   */
  async adopt(record: TokenRecord): Promise<void> {
    if (record.generation > this.record.generation) {
      this.record = record;
      this.options.onChange(`accepts token generation ${record.generation} from now on, and no earlier one`);
    }
    await this.writes.run(() => this.retryTransient());
  }

  private async see({ token }: Snapshot): Promise<void> {
    if (token) await this.adopt(token.value);
  }

  private async retryTransient(): Promise<void> {
    const { sha256 } = this.record;
    if (this.onDisk === sha256) return;
    const { identity, configDir } = this.options.config;
    const changed: PeerIdentity = { ...identity, tokenSha256: sha256 };
    const path = join(configDir, "identity.json");
    try {
      await writeAtomic(path, `${JSON.stringify(changed, null, 2)}\n`, 0o600);
    } catch (error) {
      const lasts = "the daemon would forget it if it restarted without etcd";
      throw new Error(`the token is valid, but can't be written to ${path}: ${messageOf(error)}; ${lasts}`, {
        cause: error,
      });
    }
    this.onDisk = sha256;
  }
}
