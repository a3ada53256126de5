import { sign } from "aws4";
import { z } from "zod";
import { hostPort, peerOf } from "../cluster/host";
import type { MinioSpec } from "../cluster/pool";
import type { Http, HttpAnswer } from "../util/http";
import { messageOf } from "../util/wait";
import { encrypt } from "./encrypt";

/** They are only sent as a signature. */
export interface MinioCredentials {
  readonly accessKey: string;
  readonly secretKey: string;
}

export interface MinioRequest {
  readonly method: "GET" | "HEAD" | "PUT" | "POST" | "DELETE";
  /** Encoded, with its query. */
  readonly path: string;
  readonly body?: string | Buffer;
  /** @default 12000 */
  readonly timeoutMs?: number;
}

export const ADMIN = "/minio/admin/v3";
/** How Go's zero time begins in JSON. */
export const NEVER = "0001-";

/** MinIO's default region. */
const REGION = "us-east-1";

/** When a node has just vanished, the others take 3 to 8 s to answer. */
const CALL_MS = 12_000;

/** For requests that are signed by a user, or with a secret key, that this MinIO doesn't know. */
const UNKNOWN_SIGNER = ["InvalidAccessKeyId", "SignatureDoesNotMatch"];
const OTHER_CREDENTIALS = "it runs with other credentials than those of this cluster: restart it";

/** MinIO's S3 and admin API as one user. Of several credentials, it uses the first that MinIO knows. */
export class MinioClient {
  private readonly all: readonly MinioCredentials[];

  constructor(
    private readonly http: Http,
    private readonly spec: MinioSpec,
    private credentials: MinioCredentials,
    ...others: MinioCredentials[]
  ) {
    this.all = [credentials, ...others];
  }

  /** Returns the answer of a peer's node, whatever its status. Throws when there is none. */
  async send(via: string, request: MinioRequest): Promise<HttpAnswer> {
    const answer = await this.sendOnce(via, request);
    const refused = this.credentials;
    for (const credentials of isUnknown(answer) ? this.all : []) {
      if (credentials === refused) continue;
      this.credentials = credentials;
      const other = await this.sendOnce(via, request);
      if (!isUnknown(other)) return other;
    }
    return answer;
  }

  private async sendOnce(
    via: string,
    { method, path, body, timeoutMs = CALL_MS }: MinioRequest,
  ): Promise<HttpAnswer> {
    const host = hostPort(peerOf(this.spec, via).address, this.spec.ports.minio);
    const headers = this.signed(method, host, path, body);
    const url = `https://${host}${path}`;
    return this.http.send({ method, url, headers, body, timeoutMs }).catch((error: unknown) => {
      throw new Error(`MinIO on ${via} does not respond: ${messageOf(error)}`, { cause: error });
    });
  }

  /** Returns the answer's body. Throws if MinIO refuses the request. */
  async call(via: string, request: MinioRequest): Promise<string> {
    const answer = await this.send(via, request);
    if (answer.status === 200) return answer.body;
    throw refusal(via, request, answer);
  }

  /** Returns the response's JSON. Throws if MinIO rejects the request. */
  async json<T>(via: string, request: MinioRequest, schema: z.ZodType<T>): Promise<T> {
    return parseResponse(via, request, await this.send(via, request), schema);
  }

  /** Encrypts a body with the credentials in use, so that only MinIO can read it. */
  encrypted(body: object): Buffer {
    return encrypt(this.credentials.secretKey, Buffer.from(JSON.stringify(body)));
  }

  private signed(method: string, host: string, path: string, body?: string | Buffer): Record<string, string> {
    const { accessKey: accessKeyId, secretKey: secretAccessKey } = this.credentials;
    // Otherwise aws4 would declare it a form, and MinIO couldn't read it.
    const headers = Buffer.isBuffer(body) ? { "Content-Type": "application/octet-stream" } : {};
    const request = { method, host, path, body, headers, service: "s3", region: REGION };
    return sign(request, { accessKeyId, secretAccessKey }).headers as Record<string, string>;
  }
}

const isUnknown = ({ body }: HttpAnswer): boolean => isUnknownSigner(problemIn(body).code);

/** Describes why MinIO refuses a request, without the request's body and query. */
export function refusal(via: string, { method, path }: MinioRequest, { status, body }: HttpAnswer): Error {
  const what = `MinIO on ${via}: ${method} ${path.split("?")[0]}`;
  return new Error(`${what} returned ${status}: ${problemIn(body).text}`);
}

/** An error can have status 200: a slow heal request sends its status after 10 s (HealHandler, RELEASE.2025-09-07). */
export function parseResponse<T>(
  via: string,
  request: MinioRequest,
  response: HttpAnswer,
  schema: z.ZodType<T>,
): T {
  if (response.status !== 200 || fromJson(response.body)?.code) throw refusal(via, request, response);
  try {
    return schema.parse(JSON.parse(response.body));
  } catch (error) {
    const what = `${request.method} ${request.path.split("?")[0]}`;
    const why =
      error instanceof z.ZodError
        ? z.prettifyError(error).replace(/\s+/g, " ").slice(0, 200)
        : "it is not JSON";
    throw new Error(`MinIO on ${via}: unexpected response to ${what}: ${why}`, { cause: error });
  }
}

/** Reads an error, which the admin API returns as JSON and S3 as XML. `code` is empty if the body is neither. */
export function problemIn(body: string): { readonly code: string; readonly text: string } {
  const { code, message } = fromJson(body) ?? fromXml(body);
  const text = [code, message].filter((part) => part !== "").join(": ");
  return { code, text: isUnknownSigner(code) ? `${text} (${OTHER_CREDENTIALS})` : text };
}

export function isUnknownSigner(code: string): boolean {
  return UNKNOWN_SIGNER.includes(code);
}

function fromJson(body: string): { code: string; message: string } | undefined {
  try {
    const { Code = "", Message = "" } = JSON.parse(body) as { Code?: string; Message?: string };
    return { code: Code, message: Message };
  } catch {
    return undefined;
  }
}

function fromXml(body: string): { code: string; message: string } {
  const code = /<Code>([^<]*)<\/Code>/.exec(body)?.[1];
  const message = /<Message>([^<]*)<\/Message>/.exec(body)?.[1];
  return code === undefined ? { code: "", message: body.slice(0, 200) } : { code, message: message ?? "" };
}
