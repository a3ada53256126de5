import type { IncomingMessage } from "node:http";
import { Serial } from "../util/serial";
import { codeOf, S3Calls, type Ask, type S3CallsOptions } from "./s3-calls";
import { md5, removeLeftUploads, tryUploads, uploadInParts, type BucketFolder } from "./s3-upload";
import { measured, NotThere, type BackupTarget, type Digest, type IsLeft, type Removed } from "./target";

/** Up to this size, a file is sent in one request. */
const WHOLE_BYTES = 16 * 1024 * 1024;

export interface BucketOptions extends S3CallsOptions {
  readonly bucket: string;
  /** Without a slash at its end. */
  readonly folder: string;
}

/** A folder of an S3 bucket. */
export class BucketTarget implements BackupTarget {
  readonly name: string;
  private readonly at: BucketFolder;
  /** One at a time: an upload has its content in memory three times: as it came, for the request, and encrypted by TLS. */
  private readonly uploads = new Serial();

  constructor({ bucket, folder, ...o }: BucketOptions) {
    this.name = o.name;
    this.at = { calls: new S3Calls(o), bucket, folder };
  }

  async put(path: string, content: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Digest> {
    const passing = measured(content);
    const { whole, rest } = await begin(passing.content);
    const { calls, bucket } = this.at;
    const [key, what] = [this.key(path), `write ${path}`];
    if (whole)
      await this.uploads.run(() => this.putWhole(key, whole, { what, action: "s3:PutObject", signal }));
    else await uploadInParts({ calls, bucket, key, what, signal }, rest);
    return passing.digest();
  }

  private async putWhole(objectName: string, content: Buffer, ask: Ask): Promise<void> {
    const { calls, bucket: bucketName } = this.at;
    const headers = { "Content-MD5": md5(content) };
    const request = { method: "PUT", bucketName, objectName, headers };
    await calls.ask(ask, (client) => client.makeRequestAsyncOmit(request, content));
  }

  async *get(path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      yield* this.download(this.key(path), { what: `read ${path}`, action: "s3:GetObject", signal });
    } catch (error) {
      throw codeOf(error) === "NoSuchKey" ? new NotThere(path, this.name) : error;
    }
  }

  /** If the connection breaks, the rest is requested. */
  private async *download(objectName: string, ask: Ask): AsyncGenerator<Uint8Array> {
    const { calls, bucket: bucketName } = this.at;
    const open = (status: number, headers: Record<string, string | undefined>): Promise<IncomingMessage> => {
      const request = { method: "GET", bucketName, objectName, headers };
      return calls.ask(ask, (client) => client.makeRequestAsync(request, "", [status]));
    };
    let backoff = calls.backoff(ask);
    const first = await open(200, {});
    const size = Number(first.headers["content-length"]);
    let read = 0;
    for (let answer = first; ;) {
      try {
        for await (const chunk of answer as AsyncIterable<Uint8Array>) {
          read += chunk.length;
          backoff = calls.backoff(ask);
          yield chunk;
        }
        return;
      } catch (error) {
        if (read === size) return;
        await backoff(error);
      } finally {
        answer.destroy();
      }
      answer = await open(206, { range: `bytes=${read}-`, "if-match": first.headers.etag });
    }
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<{ path: string; bytes: number }> {
    const { calls, bucket, folder } = this.at;
    const ask: Ask = { what: `list ${prefix || "everything"}`, action: "s3:ListBucket", signal };
    let after = "";
    for (;;) {
      const page = await calls.ask(ask, (client) =>
        client.listObjectsV2Query(bucket, `${folder}/${prefix}`, after, "", 1000, ""),
      );
      for (const { name, size } of page.objects) {
        if (name !== undefined) yield { path: name.slice(folder.length + 1), bytes: size };
      }
      if (!page.isTruncated) return;
      after = page.nextContinuationToken;
    }
  }

  /** Copies a file of up to 5 GiB inside the store, with its metadata. */
  async copy(from: string, to: string, signal: AbortSignal): Promise<void> {
    const { calls, bucket } = this.at;
    const ask: Ask = { what: `copy ${from} to ${to}`, action: "s3:PutObject", signal };
    await calls.ask(ask, (client) => client.copyObject(bucket, this.key(to), `/${bucket}/${this.key(from)}`));
  }

  /** A bucket with versioning hides the file behind a marker. A marker without a version has replaced the file. */
  async remove(path: string, signal: AbortSignal): Promise<Removed> {
    const { calls, bucket: bucketName } = this.at;
    const request = { method: "DELETE", bucketName, objectName: this.key(path) };
    const ask: Ask = { what: `remove ${path}`, action: "s3:DeleteObject", signal };
    const { headers } = await calls.ask(ask, (client) =>
      client.makeRequestAsyncOmit(request, "", [200, 204]),
    );
    const isHidden = headers["x-amz-delete-marker"] === "true" && headers["x-amz-version-id"] !== "null";
    return isHidden ? "kept" : "gone";
  }

  removeUnfinished(isLeft: IsLeft, signal: AbortSignal): Promise<number> {
    return removeLeftUploads(this.at, isLeft, signal);
  }

  tryMore(path: string, signal: AbortSignal): Promise<string[]> {
    return tryUploads(this.at, path, signal);
  }

  /** Undefined if the bucket has no versioning, or if the key may not list versions. */
  async oldVersionBytes(signal: AbortSignal): Promise<number | undefined> {
    try {
      return await sumOldVersions(this.at, signal);
    } catch (error) {
      if (codeOf(error) === undefined) throw error;
      return undefined;
    }
  }

  private key(path: string): string {
    return `${this.at.folder}/${path}`;
  }
}

type Begun =
  | { readonly whole: Buffer; readonly rest?: undefined }
  | { readonly whole?: undefined; readonly rest: AsyncIterable<Uint8Array> };

/** Reads the content if it is small enough for one request. Otherwise `rest` has all of it. */
async function begin(content: AsyncGenerator<Uint8Array>): Promise<Begun> {
  const head: Uint8Array[] = [];
  for (let bytes = 0; bytes <= WHOLE_BYTES;) {
    const next = await content.next();
    if (next.done) return { whole: Buffer.concat(head) };
    head.push(next.value);
    bytes += next.value.length;
  }
  const rest = (async function* () {
    // Frees each chunk: the upload may take long.
    for (let chunk = head.shift(); chunk; chunk = head.shift()) yield chunk;
    yield* content;
  })();
  return { rest };
}

interface Version {
  readonly versionId?: string;
  readonly isLatest?: boolean;
  readonly size?: number;
}

/** Size of what a bucket keeps of deleted and replaced files. */
async function sumOldVersions(
  { calls, bucket, folder }: BucketFolder,
  signal: AbortSignal,
): Promise<number | undefined> {
  const ask = { what: "list old versions", action: "s3:ListBucketVersions", signal } as const;
  let bytes = 0;
  let [keyMarker, versionIdMarker] = ["", ""];
  for (;;) {
    const options = { Delimiter: "", MaxKeys: 1000, IncludeVersion: true, keyMarker, versionIdMarker };
    const page = await calls.ask(ask, (client) => client.listObjectsQuery(bucket, `${folder}/`, "", options));
    const versions = page.objects as readonly Version[];
    // The first page tells whether the bucket has versioning: without it, no file has a version.
    if (keyMarker === "" && versions.every(({ versionId = "null" }) => versionId === "null"))
      return undefined;
    for (const { isLatest, size } of versions) if (!isLatest) bytes += size ?? 0;
    if (!page.isTruncated) return bytes;
    // It comes form-encoded, and the client doesn't encode it again.
    keyMarker = encodeURIComponent(decodeURIComponent((page.keyMarker ?? "").replaceAll("+", " ")));
    versionIdMarker = page.versionIdMarker ?? "";
  }
}
