import { Readable } from "node:stream";
import type { ReadableStream } from "node:stream/web";
import type { Decrypter, Encrypter } from "age-encryption" with { "resolution-mode": "import" };
import { ageIdentities } from "../cluster/age";
import { messageOf } from "../util/wait";
import { measured, NotEncrypted, type BackupTarget, type Digest, type IsLeft, type Removed } from "./target";

/** Every file of age begins with it (age-encryption.org/v1). */
const MAGIC = Buffer.from("age-encryption.org/v1\n");

export interface EncryptionOptions {
  /** Whether to encrypt new files. Files that are not encrypted can still be read, unless `strict`. */
  readonly encrypts: boolean;
  /** Throws NotEncrypted for a file that is not encrypted. @default false */
  readonly strict?: boolean;
  /** age identities, one on each line. New files are encrypted for the first one; each can decrypt. */
  readonly identity?: string;
}

/**
 * Encrypts files by age before they leave the peer. Their names and sizes stay visible. The manifest has the SHA-256 of the decrypted
 * content.
 */
export class EncryptedTarget implements BackupTarget {
  readonly name: string;
  readonly encryptedOnly?: BackupTarget;

  constructor(
    private readonly inner: BackupTarget,
    private readonly options: EncryptionOptions,
  ) {
    this.name = inner.name;
    if (options.encrypts)
      this.encryptedOnly = options.strict ? this : new EncryptedTarget(inner, { ...options, strict: true });
  }

  async put(path: string, content: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Digest> {
    if (!this.options.encrypts) return this.inner.put(path, content, signal);
    const passing = measured(content);
    const encrypter = await encrypterFor(this.options.identity);
    await this.inner.put(path, chunksOf(await encrypter.encrypt(webStream(passing.content))), signal);
    return passing.digest();
  }

  async *get(path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const what = `${this.name}: ${path}`;
    const chunks = this.inner.get(path, signal)[Symbol.asyncIterator]();
    try {
      const head = await headOf(chunks);
      if (head.subarray(0, MAGIC.length).equals(MAGIC))
        yield* this.decrypted(what, allOf(head, chunks), signal);
      else if (this.options.strict) throw new NotEncrypted(what);
      else yield* allOf(head, chunks);
    } finally {
      await chunks.return?.(undefined);
    }
  }

  private async *decrypted(
    what: string,
    all: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { identity } = this.options;
    if (identity === undefined)
      throw new Error(`${what} is encrypted, but the cluster has no backups.encryption to decrypt it with`);
    const decrypter = await decrypterOf(identity);
    const plain = await decrypter.decrypt(webStream(all)).catch((cause: unknown) => {
      const problem = "is encrypted, but not for the age identity in backups.encryption";
      throw new Error(`${what} ${problem}: ${messageOf(cause)}`, { cause });
    });
    try {
      yield* chunksOf(plain);
    } catch (cause) {
      signal.throwIfAborted();
      throw new Error(`${what} is damaged, or could not be read completely: ${messageOf(cause)}`, { cause });
    }
  }

  list(prefix: string, signal: AbortSignal): ReturnType<BackupTarget["list"]> {
    return this.inner.list(prefix, signal);
  }

  remove(path: string, signal: AbortSignal): Promise<Removed> {
    return this.inner.remove(path, signal);
  }

  removeUnfinished(isLeft: IsLeft, signal: AbortSignal): Promise<number> {
    return this.inner.removeUnfinished(isLeft, signal);
  }

  async tryMore(path: string, signal: AbortSignal): Promise<string[]> {
    return (await this.inner.tryMore?.(path, signal)) ?? [];
  }

  async oldVersionBytes(signal: AbortSignal): Promise<number | undefined> {
    return this.inner.oldVersionBytes?.(signal);
  }
}

async function encrypterFor(identity = ""): Promise<Encrypter> {
  const { Encrypter, identityToRecipient } = await import("age-encryption");
  const [first] = ageIdentities(identity);
  if (first === undefined) throw new Error("backups.encryption has no age identity to encrypt for");
  const encrypter = new Encrypter();
  encrypter.addRecipient(await identityToRecipient(first));
  return encrypter;
}

async function decrypterOf(identity: string): Promise<Decrypter> {
  const { Decrypter } = await import("age-encryption");
  const decrypter = new Decrypter();
  for (const one of ageIdentities(identity)) decrypter.addIdentity(one);
  return decrypter;
}

/** Reads enough to see whether a file is encrypted. */
async function headOf(chunks: AsyncIterator<Uint8Array>): Promise<Buffer> {
  let head = Buffer.alloc(0);
  while (head.length < MAGIC.length) {
    const next = await chunks.next();
    if (next.done) break;
    head = Buffer.concat([head, next.value]);
  }
  return head;
}

async function* allOf(head: Buffer, chunks: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield head;
  for (let next = await chunks.next(); !next.done; next = await chunks.next()) yield next.value;
}

function webStream(content: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  return Readable.toWeb(Readable.from(content, { objectMode: false }));
}

function chunksOf(stream: ReadableStream<Uint8Array>): AsyncIterable<Uint8Array> {
  return Readable.fromWeb(stream);
}
