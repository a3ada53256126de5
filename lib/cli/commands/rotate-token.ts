import { InvalidArgumentError, type Command } from "commander";
import { newToken, tokenSha256 } from "../../api/token";
import type { Job } from "../../api/wire";
import { ownMember } from "../../cluster/own-member";
import { clusterCommand, type Asked } from "../cluster-command";
import { readContexts, saveContext, type Context } from "../contexts/store";
import { EXIT, UsageError } from "../exit";
import { followJob, StoppedWatching } from "../jobs/follow";
import { announce, endText, exitOf, submit } from "../jobs/run";
import { note, print } from "../output";

interface RotateOptions {
  readonly print?: boolean;
  readonly sha256?: string;
  readonly detach?: boolean;
}
type RotateAsked = Asked<RotateOptions>;

export function addRotateToken(program: Command): void {
  const command = program
    .command("rotate-token")
    .description("rotate the daemon API token on all peers at once")
    .option("--print", "print the new token, and also write it to the context if there is one")
    .option("--sha256 <hex>", "SHA-256 of a token that you have created yourself", sha256)
    .option("-d, --detach", "do not wait for the job to finish");
  clusterCommand<RotateOptions>(command, (asked) =>
    asked.o.sha256 === undefined ? rotate(asked) : rotateTo(asked, asked.o.sha256),
  );
}

async function rotateTo({ cluster, o }: RotateAsked, sha256: string): Promise<number> {
  if (o.print)
    throw new UsageError("--print shows a token that is generated here: leave out --sha256 or --print");
  const job = await submit(cluster, { type: "rotate-token", params: { sha256 } });
  if (o.detach) return announce(job, o.output);
  const ended = await followJob(cluster, job, { quiet: o.output === "json" });
  print(o.output, ended, (j) => endText(j));
  return exitOf(ended);
}

/**
 * The new token is stored in the context first, so that it can't get lost. If the old token is refused later, the context
 * continues with the new one.
 */
async function rotate({ cluster, o }: RotateAsked): Promise<number> {
  const { caPem, context } = cluster.options;
  if (context === undefined && !o.print) {
    throw new UsageError(
      "a peer stores no token: give --print to see the new one, or --sha256 with the hash of your own",
    );
  }
  const token = newToken(caPem);
  if (context !== undefined) await changeContext(context, (c) => ({ ...c, nextToken: token }));
  const job = await submit(cluster, { type: "rotate-token", params: { sha256: tokenSha256(token) } });
  const ended = o.detach ? job : await watched({ cluster, o }, job, token);
  if (context !== undefined) await settle(context, ended, token);
  tell(o, ended, token);
  return o.detach ? EXIT.ok : exitOf(ended);
}

async function watched({ cluster, o }: RotateAsked, job: Job, token: string): Promise<Job> {
  try {
    return await followJob(cluster, job, { quiet: o.output === "json" });
  } catch (error) {
    if (o.print && error instanceof StoppedWatching) tell(o, job, token);
    throw error;
  }
}

/** Once the job has ended, it is clear which of the two tokens is valid. */
async function settle(name: string, job: Job, token: string): Promise<void> {
  if (job.state === "succeeded") {
    await changeContext(name, ({ nextToken: _, ...rest }) => ({ ...rest, token }));
    note(`context ${name} has the new token`);
  } else if (job.state === "failed" || job.state === "cancelled") {
    await changeContext(name, ({ nextToken: _, ...rest }) => rest);
  }
}

/** Only the token is on standard output, so that a script can store it. */
function tell({ output, print: shown }: RotateAsked["o"], job: Job, token: string): void {
  const lost = job.state === "failed" || job.state === "cancelled";
  if (output === "json") return print(output, shown && !lost ? { ...job, token } : job, () => "");
  note(endText(job));
  if (shown && !lost) console.log(token);
}

async function changeContext(name: string, change: (c: Context) => Context): Promise<void> {
  const known = ownMember((await readContexts()).contexts, name);
  if (known) await saveContext(name, change(known));
}

function sha256(text: string): string {
  if (/^[0-9a-f]{64}$/.test(text)) return text;
  throw new InvalidArgumentError("expected 64 hex digits in lower case.");
}
