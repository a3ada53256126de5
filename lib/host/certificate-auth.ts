/**
 * ssh2 (1.17.0 and 2.0.0) writes one algorithm into both the login request and its signature, but with a certificate the two differ. So for
 * certificates, this file sends the signed request, through ssh2's internals. test/lab/host.test.ts checks that against OpenSSH.
 */
import type { Client, ParsedKey } from "ssh2";
import { convertSignature, sendPacket } from "ssh2/lib/protocol/utils.js";
import { afterWire, splitWire, wireStrings } from "./ssh-wire";

export const CERTIFICATE_SUFFIX = "-cert-v01@openssh.com";

type Sign = (data: Buffer, signed: (signature: Buffer) => void) => void;

interface Protocol {
  authPK(username: string, key: ParsedKey, algorithm?: string, sign?: Sign): void;
  readonly _authsQueue: string[];
  readonly _packetRW: {
    readonly write: {
      readonly allocStart: number;
      alloc(bytes: number): Buffer;
      finalize(packet: Buffer): Buffer;
    };
  };
}

/** Call it after `connect`, which creates the protocol. */
export function enableCertificates(client: Client): void {
  const protocol = (client as unknown as { _protocol: Protocol })._protocol;
  const authPK = protocol.authPK.bind(protocol);
  protocol.authPK = (username, key, algorithm = key.type, sign) => {
    const isCertificate = String(splitWire(key.getPublicSSH(), 1)[0]).endsWith(CERTIFICATE_SUFFIX);
    if (!isCertificate) return authPK(username, key, algorithm, sign);
    const signAndSend: Sign = (data) =>
      sign!(data, (signature) => {
        const named = wireStrings(algorithm, convertSignature(signature, key.type));
        // The signed data is the session's id and the request (RFC 4252, section 7).
        sendRequest(protocol, Buffer.concat([afterWire(data, 1), wireStrings(named)]));
      });
    authPK(username, key, algorithm + CERTIFICATE_SUFFIX, sign && signAndSend);
  };
}

function sendRequest(protocol: Protocol, request: Buffer): void {
  const { write } = protocol._packetRW;
  const packet = write.alloc(request.length);
  packet.set(request, write.allocStart);
  protocol._authsQueue.push("publickey");
  sendPacket(protocol, write.finalize(packet));
}
