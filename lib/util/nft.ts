import { spawn } from "node:child_process";

const NFT_MS = 3_000;

/** Regular expression for the errors that prove a table absent: it doesn't exist, or nftables can't be used at all. A timeout proves nothing. */
export const NO_SUCH_TABLE =
  "No such file or directory|not supported|not permitted|ENOENT|executable file not found";

/** Runs a script of nftables commands on this host: all of them, or none if one fails. Returns what they list, without counters' values. */
export function nft(script: string): Promise<string> {
  const child = spawn("nft", ["--stateless", "--file", "-"], { timeout: NFT_MS });
  let [listed, said] = ["", ""];
  child.stdout.on("data", (chunk: Buffer) => (listed += chunk.toString("utf8")));
  child.stderr.on("data", (chunk: Buffer) => (said += chunk.toString("utf8")));
  child.stdin.on("error", () => undefined); // if it ends without reading, the exit code says why
  child.stdin.end(script);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code, signal) => {
      if (code === 0) return resolve(listed);
      const end = child.killed
        ? `not finished after ${NFT_MS} ms`
        : signal
          ? `killed by ${signal}`
          : `exit code ${code}`;
      reject(new Error(`nft failed (${end}): ${said.trim()}`));
    });
  });
}
