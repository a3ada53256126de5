import type { ClientConfig } from "@zilliz/milvus2-sdk-node";
import type { MilvusAccess } from "../../backups/portable/context";
import { connectMilvus, isRefusal } from "../../milvus/client";
import { readText, unquoted } from "../../util/user-text";
import { messageOf } from "../../util/wait";
import { UsageError } from "../exit";

/** A Milvus, or Milvus Lite, that the CLI connects to directly. */
export interface Elsewhere {
  /** `host:port`, or `https://host:port` for TLS. */
  readonly address: string;
  /** @default root */
  readonly user?: string;
  readonly passwordFile?: string;
  /** Has an API key, or `user:password`. */
  readonly tokenFile?: string;
  /** @default - the public CAs */
  readonly caFile?: string;
  /** For mutual TLS. */
  readonly certFile?: string;
  readonly keyFile?: string;
  /** The name in the server's certificate. @default - the host */
  readonly serverName?: string;
}

/** Reads the credentials. Throws UsageError if the options contradict each other. */
export async function accessTo(at: Elsewhere): Promise<MilvusAccess> {
  const { address, user = "root" } = at;
  if (at.user !== undefined && at.passwordFile === undefined)
    throw new UsageError("--user needs --password-file");
  const tls = await tlsOf(at);
  const password = (await read("--password-file", at.passwordFile))?.toString().trim();
  const token = await read("--token-file", at.tokenFile).then((text) => text && unquoted(text.toString()));
  const config = { address, tls, ...(token === undefined ? { username: user, password } : { token }) };
  return {
    open: (limits) =>
      connectMilvus(config, limits).catch((error: unknown) => {
        const who = token === undefined ? `as ${user}` : "with the token";
        const message = `can't log in to Milvus at ${address} ${who}: ${messageOf(error)}. ${hint(error, tls)}`;
        throw new Error(message, { cause: error });
      }),
  };
}

function hint(error: unknown, tls: ClientConfig["tls"]): string {
  if (isRefusal(error)) return "Check --user and --password-file, or --token-file";
  if (!tls) return "Check the address, and use https:// if the server has TLS";
  return "Check the address, --ca-file and --server-name, and for mutual TLS --cert-file and --key-file";
}

async function tlsOf({
  address,
  caFile,
  certFile,
  keyFile,
  serverName,
}: Elsewhere): Promise<ClientConfig["tls"]> {
  if (!address.startsWith("https://")) {
    if ((caFile ?? certFile ?? keyFile ?? serverName) === undefined) return undefined;
    throw new UsageError(`TLS options need an https:// address: use https://${address}`);
  }
  if ((certFile === undefined) !== (keyFile === undefined))
    throw new UsageError("--cert-file and --key-file must be given together");
  return {
    serverName,
    rootCert: await read("--ca-file", caFile),
    certChain: await read("--cert-file", certFile),
    privateKey: await read("--key-file", keyFile),
  };
}

async function read(option: string, path: string | undefined): Promise<Buffer | undefined> {
  if (path === undefined) return undefined;
  const text = await readText(path).catch((error: unknown) => {
    throw new Error(`can't read ${option}: ${messageOf(error)}`);
  });
  return Buffer.from(text);
}
