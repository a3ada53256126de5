import { joinTokenEnd } from "../../api/token";
import { readStream, unquoted } from "../../util/user-text";
import { askSecret } from "../ask-secret";
import { UsageError } from "../exit";
import { note } from "../output";
import type { ThisVm } from "./this-vm";

const VISIBLE =
  "warning: every user of this VM can see the token in the process list. Safer: leave it out, and the command prompts for it; or pass it " +
  "through standard input (-) or --token-file";
const TOO_MIGHTY =
  "warning: this is the cluster's own token, which can do everything. `milvus-onprem join-token` on a peer creates one that expires, and can " +
  "only be used for joining";

export async function readToken(
  vm: Pick<ThisVm, "machine">,
  given: string | undefined,
  file: string | undefined,
  stdin: NodeJS.ReadableStream & { isTTY?: boolean } = process.stdin,
): Promise<string> {
  const token = unquoted(await find(vm, given, file, stdin));
  if (token === "") throw new UsageError("the token is empty");
  if (given === token) note(VISIBLE);
  if (joinTokenEnd(token) === undefined) note(TOO_MIGHTY);
  return token;
}

async function find(
  { machine }: Pick<ThisVm, "machine">,
  given: string | undefined,
  file: string | undefined,
  stdin: NodeJS.ReadableStream & { isTTY?: boolean },
): Promise<string> {
  if (given !== undefined && file !== undefined)
    throw new UsageError("give the token only once: as the second argument, or with --token-file");
  const source = given ?? file;
  if (source === "-") return readStream(stdin);
  if (file !== undefined) return machine.readFile(file);
  if (given !== undefined) return given;
  if (stdin.isTTY) return askSecret("Token (it is not shown): ", stdin);
  throw new UsageError("give the token: - reads it from standard input, --token-file from a file");
}
