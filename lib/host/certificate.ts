/** OpenSSH's user certificates (PROTOCOL.certkeys), from a file or from the agent. */
import { connect } from "node:net";
import type { BaseAgent, ParsedKey } from "ssh2";
import { CERTIFICATE_SUFFIX } from "./certificate-auth";
import { afterWire, allWire, splitWire, wireStrings } from "./ssh-wire";

export interface Certificate {
  readonly blob: Buffer;
  /** The certified key, in the format of RFC 4253. */
  readonly publicKey: Buffer;
  readonly principals: readonly string[];
  /** Seconds since 1970. */
  readonly validAfter: bigint;
  readonly validBefore: bigint;
}

/** Reads the content of a `*-cert.pub` file. */
export function certificateIn(text: string): Certificate {
  const certificate = parsed(Buffer.from(text.trim().split(/\s+/)[1] ?? "", "base64"));
  if (certificate === undefined) throw new Error("it is not an OpenSSH certificate");
  return certificate;
}

function parsed(blob: Buffer): Certificate | undefined {
  try {
    const type = String(splitWire(blob, 1)[0]);
    if (!type.endsWith(CERTIFICATE_SUFFIX)) return undefined;
    const keyType = type.slice(0, -CERTIFICATE_SUFFIX.length);
    // The type, a nonce, and the key's numbers.
    const count = keyType === "ssh-ed25519" ? 3 : 4;
    // After a serial number and a kind: an id, the principals, and the validity.
    const rest = afterWire(blob, count).subarray(8 + 4);
    const validity = afterWire(rest, 2);
    return {
      blob,
      publicKey: wireStrings(keyType, ...splitWire(blob, count).slice(2)),
      principals: allWire(splitWire(rest, 2)[1]!).map(String),
      validAfter: validity.readBigUInt64BE(0),
      validBefore: validity.readBigUInt64BE(8),
    };
  } catch {
    return undefined; // truncated
  }
}

/** The usual reasons why a server rejects it, which the server doesn't report. */
export function describeCertificate({ principals, validAfter, validBefore }: Certificate): string {
  const now = BigInt(Math.floor(Date.now() / 1000));
  const time = (seconds: bigint): string => new Date(Number(seconds) * 1000).toISOString();
  if (validBefore <= now) return `expired at ${time(validBefore)}`;
  if (validAfter > now) return `not valid before ${time(validAfter)}`;
  return principals.length > 0 ? `for ${principals.join(", ")}` : "without principals";
}

/** A key that signs as before, but presents its certificate. */
export function withCertificate(key: ParsedKey, { blob, publicKey }: Certificate): ParsedKey {
  if (!key.getPublicSSH().equals(publicKey)) throw new Error("it certifies another key");
  return Object.assign(Object.create(key) as ParsedKey, { getPublicSSH: () => blob });
}

/** ssh2's client for the agent skips certificates. This one offers them after the plain keys. */
export async function agentWithCertificates(socket: string): Promise<BaseAgent> {
  const { OpenSSHAgent, utils } = (await import("ssh2")).default;
  const usable = (blob: Buffer): ParsedKey[] => {
    const certificate = parsed(blob);
    const key = utils.parseKey(certificate?.publicKey ?? blob);
    if (!("type" in key)) return []; // for example a FIDO key
    return [certificate ? withCertificate(key, certificate) : key];
  };
  const getIdentities = (done: (error: Error | null, keys?: ParsedKey[]) => void): void => {
    const certificatesLast = (a: Buffer, b: Buffer): number => Number(!!parsed(a)) - Number(!!parsed(b));
    identitiesOf(socket)
      .then((blobs) => blobs.sort(certificatesLast).flatMap(usable))
      .then((keys) => done(null, keys), done);
  };
  return Object.assign(new OpenSSHAgent(socket), { getIdentities });
}

/** Messages of draft-miller-ssh-agent, section 6.1. */
const REQUEST_IDENTITIES = 11;
const IDENTITIES_ANSWER = 12;
const AGENT_MS = 20_000;

async function identitiesOf(path: string): Promise<Buffer[]> {
  const socket = connect({ path, signal: AbortSignal.timeout(AGENT_MS) });
  socket.write(wireStrings(Buffer.of(REQUEST_IDENTITIES)));
  let reply = Buffer.alloc(0);
  for await (const chunk of socket) {
    reply = Buffer.concat([reply, chunk as Buffer]);
    if (reply.length >= 4 && reply.length >= 4 + reply.readUInt32BE(0)) break;
  }
  if (reply[4] !== IDENTITIES_ANSWER) throw new Error("the SSH agent does not list its keys");
  // After the length, the type and a count, each key is followed by its comment.
  return allWire(reply.subarray(4 + 1 + 4)).filter((_, i) => i % 2 === 0);
}
