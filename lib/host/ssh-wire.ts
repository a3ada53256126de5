/** The `string` of RFC 4251, section 5: a length of four bytes, and the content. An `mpint` has the same form. */
export function wireStrings(...parts: readonly (Buffer | string)[]): Buffer {
  return Buffer.concat(parts.flatMap((part) => [uint32(Buffer.byteLength(part)), Buffer.from(part)]));
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** The first `count` strings. */
export function splitWire(bytes: Buffer, count: number): Buffer[] {
  let end = 0;
  return Array.from({ length: count }, () => {
    const start = end + 4;
    end = start + bytes.readUInt32BE(end);
    return bytes.subarray(start, end);
  });
}

/** What follows the first `count` strings. */
export function afterWire(bytes: Buffer, count: number): Buffer {
  return bytes.subarray(wireStrings(...splitWire(bytes, count)).length);
}

/** All strings. */
export function allWire(bytes: Buffer): Buffer[] {
  return bytes.length === 0 ? [] : [...splitWire(bytes, 1), ...allWire(afterWire(bytes, 1))];
}

/** An unencrypted key file as in OpenSSH's PROTOCOL.key. `fields` are the key's type and its numbers. */
export function openSshKey(publicBlob: Buffer, fields: readonly (Buffer | string)[]): string {
  const key = Buffer.concat([uint32(0), uint32(0), wireStrings(...fields, "")]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7]).subarray(0, (8 - (key.length % 8)) % 8);
  const file = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    wireStrings("none", "none", ""),
    uint32(1),
    wireStrings(publicBlob, Buffer.concat([key, padding])),
  ]);
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${file.toString("base64")}\n-----END OPENSSH PRIVATE KEY-----`;
}
