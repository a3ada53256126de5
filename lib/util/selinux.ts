import { execFile } from "node:child_process";
import { promisify } from "node:util";

const RELABEL = `case $(stat -c %C "$1" 2>/dev/null) in *:container_file_t:*) chcon -t etc_t "$1" ;; esac`;

/** A new file inherits the type of its directory, which is for containers. The host's confined services, such as nftables.service, can't read that. */
export async function labelForHost(path: string): Promise<void> {
  await promisify(execFile)("sh", ["-c", RELABEL, "sh", path], { timeout: 10_000 });
}
