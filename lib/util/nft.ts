import { spawn } from "node:child_process";

const NFT_MS = 3_000;

/** Loads nftables rules on this host: all of them, or none if one fails. */
export function nft(rules: string): Promise<void> {
  const child = spawn("nft", ["-f", "-"], { stdio: ["pipe", "ignore", "pipe"], timeout: NFT_MS });
  let said = "";
  child.stderr.on("data", (chunk: Buffer) => (said += chunk.toString("utf8")));
  child.stdin.on("error", () => undefined); // if it ends without reading, the exit code says why
  child.stdin.end(rules);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code, signal) => {
      if (code === 0) return resolve();
      const end = child.killed
        ? `not finished after ${NFT_MS} ms`
        : signal
          ? `killed by ${signal}`
          : `exit code ${code}`;
      reject(new Error(`nft failed (${end}): ${said.trim()}`));
    });
  });
}
