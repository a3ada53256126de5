declare module "ssh2/lib/protocol/utils.js" {
  /** From OpenSSL's format to SSH's. */
  export function convertSignature(signature: Buffer, keyType: string): Buffer;
  export function sendPacket(protocol: unknown, packet: Buffer): void;
}
