/** Reads text as users' editors and shells save it. Windows PowerShell's `>` writes UTF-16. */
import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";

export async function readText(path: string): Promise<string> {
  return decodeText(await readFile(path), path);
}

export async function readStream(stream: NodeJS.ReadableStream): Promise<string> {
  return decodeText(await buffer(stream), "standard input");
}

/** Accepts UTF-8 and UTF-16, with or without a BOM, and any line ending. Returns lines that end with LF. `name` is for errors. */
export function decodeText(bytes: Buffer, name: string): string {
  const text = decoded(bytes);
  if (text === undefined || text.includes("\0")) throw new NotText(name, bytes);
  return text.replace(/\r\n?/g, "\n");
}

export class NotText extends Error {
  readonly isZip: boolean;

  constructor(name: string, bytes: Buffer) {
    super(`${name} is not text in UTF-8 or UTF-16; save it as UTF-8`);
    this.isZip = bytes.toString("latin1", 0, 2) === "PK";
  }
}

function decoded(bytes: Buffer): string | undefined {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Without a BOM, UTF-16 shows in the zero byte of a first character from ASCII. */
function encodingOf([first, second]: Buffer): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? "utf-16be" : "utf-8";
}

/** A value without the white space and the quotes around it, as `terraform output` prints them. Not for passwords, which may have quotes. */
export function unquoted(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/s, "$2");
}
