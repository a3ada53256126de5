import { machine as architecture } from "node:os";
import { version } from "../../../package.json";
import { DaemonError } from "../../api/client";
import type { JoinReply, JoinRequest, JoinTerms } from "../../api/wire";
import { CONFIG_DIR } from "../../cluster/paths";
import type { Machine, PeerPapers } from "../../host";
import type { KeyRequest } from "../../pki";
import { type AdmissionClient, refusal } from "./admission-client";
import type { ThisVm, VmName } from "./this-vm";

/** An unfinished join. It is stored on the VM until the VM is a peer, so that `--resume` continues with the same keys. */
interface JoinDraft {
  /** host:port of the daemon that got the join request. */
  readonly endpoint: string;
  readonly name: string;
  readonly address: string;
  readonly keyPem: string;
  /** Key of Milvus on this VM; absent in a draft of an earlier release. */
  readonly milvusKeyPem?: string;
}

const FILE = `${CONFIG_DIR}/joining.json`;
const EXISTS = 17;

export async function readDraft(machine: Machine): Promise<JoinDraft | undefined> {
  const script = `[ ! -e ${FILE} ] || cat ${FILE}`;
  const { stdout } = await machine.check(script, { what: "check for an unfinished join", secret: true });
  if (stdout.trim() === "") return undefined;
  try {
    return JSON.parse(stdout) as JoinDraft;
  } catch {
    // The parser's own message quotes the text, which holds a key.
    throw new Error(`${FILE} is damaged: remove it, and join again`);
  }
}

/** Creating a link either works or fails, so nobody ever sees half a draft. */
const CREATE = `
umask 077
(umask 022; mkdir -p ${CONFIG_DIR}) && new=$(mktemp ${FILE}.XXXXXX) || exit
trap 'rm -f "$new"' EXIT
cat > "$new" || exit
ln "$new" ${FILE} || { [ ! -e ${FILE} ] || exit ${EXISTS}; exit 1; }
`;

/** False if there is a draft already: of two joins at the same time on one VM, only one continues. */
export async function createDraft(machine: Machine, draft: JoinDraft): Promise<boolean> {
  const o = { what: "begin to join", input: JSON.stringify(draft), secret: true };
  const result = await machine.run(CREATE, o);
  if (result.code === EXISTS) return false;
  machine.mustSucceed(result, o);
  return true;
}

export async function removeDraft(machine: Machine): Promise<void> {
  await machine.check(`rm -f ${FILE}; rmdir ${CONFIG_DIR} 2>/dev/null || true`, {
    what: "remove the draft of the join",
  });
}

export interface Applicant {
  readonly self: VmName;
  readonly before: Before;
  readonly keys: JoinKeys;
}

/** Sends the join request. The keys never leave this VM, and a refused request leaves nothing behind. */
export async function ask(
  { machine }: ThisVm,
  admission: AdmissionClient,
  terms: JoinTerms,
  { self, before, keys }: Applicant,
): Promise<JoinReply> {
  const { endpoint } = admission;
  const { name, address } = self;
  const { daemonPort, dataRoot } = terms;
  const draft = { endpoint, name, address, keyPem: keys.own.keyPem, milvusKeyPem: keys.milvus.keyPem };
  const isNew = !before.papers && !before.draft;
  if (isNew && !(await createDraft(machine, draft))) throw new Error(underWay(endpoint));
  const request: JoinRequest = {
    ...self,
    csrPem: keys.own.csrPem,
    milvusCsrPem: keys.milvus.csrPem,
    daemonPort,
    dataRoot,
    arch: architecture(),
    daemonVersion: version,
    clockMs: Date.now(),
  };
  try {
    return await admission.daemon.join(request);
  } catch (error) {
    if (!(error instanceof DaemonError) || error.status >= 500) {
      throw new Error(`${(error as Error).message}. When that is fixed, continue with --resume`, {
        cause: error,
      });
    }
    if (!before.papers) await removeDraft(machine);
    throw await refusal(error, admission);
  }
}

export function underWay(endpoint: string): string {
  return `a join through ${endpoint} is under way on this VM, or was interrupted: wait for it, or continue with --resume`;
}

/** What earlier joins have left on this VM, if anything. */
export interface Before {
  readonly papers?: PeerPapers;
  readonly draft?: JoinDraft;
}

/** Keys that never leave this VM, and the requests to certify them. */
export interface JoinKeys {
  readonly own: KeyRequest;
  /** For Milvus on this VM. */
  readonly milvus: KeyRequest;
}

/** The keys of an unfinished join, or new ones. If a VM asks again, the cluster recognises it by its key. */
export async function joinKeys({ papers, draft }: Before): Promise<JoinKeys> {
  const { requestCert, requestCertFor } = await import("../../pki/index.js");
  const request = (known: string | undefined): Promise<KeyRequest> =>
    known === undefined ? requestCert() : requestCertFor(known);
  return {
    own: await request(papers?.keyPem ?? draft?.keyPem),
    milvus: await request(papers?.milvus?.keyPem ?? draft?.milvusKeyPem),
  };
}

/** Identifies this VM among others that have had its name and address. */
export async function vmId({ own }: JoinKeys): Promise<string> {
  const { readRequest } = await import("../../pki/index.js");
  return (await readRequest(own.csrPem)).keySha256.slice(0, 12);
}
