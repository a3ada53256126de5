import { version } from "../../../package.json";
import { DaemonClient, DaemonError, firstContact } from "../../api/client";
import { connectTcp } from "../../api/peers";
import { joinTokenEnd } from "../../api/token";
import { hostPort } from "../../cluster/host";
import { parseEndpoint } from "../arguments";
import { UsageError } from "../exit";
import { moment } from "../format";

/** The daemon that admits peers. It has proved that it belongs to the token's cluster. */
export interface AdmissionClient {
  readonly daemon: DaemonClient;
  readonly caPem: string;
  readonly token: string;
  /** host:port */
  readonly endpoint: string;
}

/** Until the token's pin has confirmed the cluster's CA, nothing but the request for that CA is sent. */
export async function openAdmission(text: string, token: string): Promise<AdmissionClient> {
  const parsed = parseEndpoint(text);
  if (!parsed)
    throw new UsageError(`"${text}" is not host:port; give the address and port that init has printed`);
  const { host, port } = parsed;
  const endpoint = hostPort(host, port);
  const connect = (): ReturnType<typeof connectTcp> => connectTcp(host, port);
  const caPem = await firstContact({ connect, token, peer: endpoint });
  const daemon = new DaemonClient({ caPem, servername: host, token, connect });
  return { daemon, caPem, token, endpoint };
}

/** Explains an error of the cluster to the user who joins a VM. `next` says what has changed, or what to do next. */
export async function refusal(
  error: unknown,
  admission: Pick<AdmissionClient, "daemon" | "token">,
  next = "nothing has been changed",
): Promise<Error> {
  if (!(error instanceof DaemonError)) return error as Error;
  if (error.status === 401 || error.status === 429) {
    const why = await whyRefused(admission);
    return new Error(`${error.peer}: the cluster rejects this token: ${why}; ${next}`);
  }
  if (error.status === 404)
    return new Error(
      `${error.peer} runs an earlier release, which can't do this: upgrade all peers first; ${next}`,
    );
  if (error.status === 409) return new Error(`${error.peer}: ${error.problem.detail}`);
  return error;
}

async function whyRefused({ daemon, token }: Pick<AdmissionClient, "daemon" | "token">): Promise<string> {
  const end = joinTokenEnd(token);
  if (end === undefined) return "it was rotated, or mistyped";
  const another = "create another one on a peer with `milvus-onprem join-token`";
  if (end.getTime() < Date.now()) return `it expired at ${moment(end.toISOString())}; ${another}`;
  const theirs = await daemon.version().catch(() => undefined);
  if (theirs && theirs.version !== version)
    return `that daemon runs release ${theirs.version}, and this command is ${version}; use the same release on every VM`;
  return `it was mistyped, or the cluster's own token was rotated since; ${another}`;
}
