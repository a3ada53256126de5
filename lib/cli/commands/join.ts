import { type Command, Option } from "commander";
import type { Job, JoinReply, JoinTerms } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import { needsOf } from "../../cluster/needs";
import type { PeerPapers } from "../../host";
import { wholeNumber } from "../arguments";
import { UsageError } from "../exit";
import { endText, exitOf } from "../jobs/run";
import { outputOption, waitOptions, type WaitOptions } from "../options";
import { note, type OutputFormat, print } from "../output";
import {
  ask,
  type Before,
  joinKeys,
  type JoinKeys,
  readDraft,
  removeDraft,
  underWay,
  vmId,
} from "../vm/admission";
import { type AdmissionClient, openAdmission, refusal } from "../vm/admission-client";
import { waitFormed } from "../vm/formed";
import { mustFit } from "../vm/look";
import { comingPlace, type ComingPlace, type PlaceOptions, takePlace } from "../vm/place";
import { readToken } from "../vm/read-token";
import {
  describeVm,
  enroll,
  type NameOptions,
  ownDaemon,
  readPapers,
  registriesOf,
  thisVm,
  type ThisVm,
  type VmName,
} from "../vm/this-vm";

interface JoinOptions extends NameOptions, WaitOptions, PlaceOptions {
  readonly tokenFile?: string;
  readonly resume?: boolean;
  readonly output: OutputFormat;
}

export function addJoin(program: Command): void {
  const command = program
    .command("join")
    .description("join this VM to a cluster that `init` started on another VM")
    .argument(
      "<host:port>",
      "daemon of the first peer, as printed by init; once the cluster is formed, of any peer",
    )
    .argument(
      "[token]",
      "a token of `milvus-onprem join-token`; - reads it from standard input, hidden from other users of this VM; default: prompt for it",
    )
    .option("--token-file <file>", "file that holds the token, - for standard input")
    .option("--name <name>", "name of this peer; default: the host name")
    .option(
      "--advertise-address <address>",
      "address at which the others reach this VM; default: that of the default route",
    )
    .option("--resume", "continue a join that was interrupted on this VM")
    .addOption(
      new Option(
        "--replace <peer>",
        "replace this peer of a formed cluster, whose VM is permanently lost",
      ).conflicts("name"),
    )
    .addOption(
      new Option(
        "--own-pool <drives>",
        "add this many drives to a formed cluster, as a MinIO pool of this VM alone",
      )
        .argParser(wholeNumber(1, 64))
        .conflicts("replace"),
    )
    .option("--pulsar-host <peer>", "with --replace: where Pulsar starts empty, if the lost VM ran it")
    .addOption(outputOption());
  waitOptions(command).action(join);
}

async function join(endpoint: string, given: string | undefined, o: JoinOptions): Promise<void> {
  const vm = thisVm();
  const before = await whatIsHere(vm, o);
  if (before.papers && (await isMember(before.papers)))
    return note("this VM is already a member of its cluster");
  const admission = await openAdmission(endpoint, await readToken(vm, given, o.tokenFile));
  const terms = await admission.daemon.joinTerms().catch(async (error: unknown) => {
    throw await refusal(error, admission);
  });
  const self = await describeVm(vm.machine, named(before, o));
  refuseOtherCluster(before, terms);
  if (!terms.formed && (o.replace ?? o.ownPool) !== undefined)
    throw new UsageError("--replace and --own-pool need a formed cluster, and this one is not formed yet");
  const keys = await joinKeys(before);
  const place = terms.formed
    ? await comingPlace(admission, terms, { self: { ...self, instance: await vmId(keys) }, o })
    : undefined;
  if (place?.job) return enter(place, terms, self, o);
  const needs = place ? needsOf(place.change.to, self.name) : terms;
  await mustFitIn(vm, { ...terms, ...needs }, self, before);
  const reply = await ask(vm, admission, terms, { self, before, keys });
  for (const warning of reply.warnings) note(`warning: ${warning}`);
  const papers = papersOf(admission, terms, self, { keys, reply });
  await enroll(vm, papers, { ...needs, again: "run join again with --resume" });
  await removeDraft(vm.machine);
  if (place) return enter(place, terms, self, o);
  const { expected, joined } = reply;
  print(o.output, { ...resultOf(terms, self), expected, joined }, joinText);
  if (o.wait ?? joined === expected) process.exitCode = await waitFormed(ownDaemon(papers), o);
}

/** Adds this VM, which is ready, to a formed cluster. */
async function enter(place: ComingPlace, terms: JoinTerms, self: VmName, o: JoinOptions): Promise<void> {
  const job = await takePlace(place, o.output);
  const { from, to } = place.change;
  const { length: expected } = to.peers;
  const joined = job.state === "succeeded" ? expected : from.peers.length;
  print(o.output, { ...resultOf(terms, self), expected, joined }, (result) => placeText(result, job));
  process.exitCode = exitOf(job);
}

function resultOf(
  { clusterName: cluster, clusterId }: JoinTerms,
  { name, address }: VmName,
): Omit<JoinResult, "expected" | "joined"> {
  return { cluster, clusterId, peer: { name, address } };
}

/** Throws if this VM can't be a peer of that cluster, with all reasons. */
async function mustFitIn(vm: ThisVm, terms: JoinTerms, self: VmName, before: Before): Promise<void> {
  await mustFit(vm.machine, {
    mountPoints: terms.mountPoints,
    dataDirs: terms.dataDirs,
    requiredPorts: terms.requiredPorts,
    dataRoot: terms.dataRoot,
    registries: registriesOf(vm),
    address: self.address,
    reachability: terms.peers
      .filter((p) => p.name !== self.name)
      .map((p) => hostPort(p.address, terms.daemonPort)),
    clusterId: terms.clusterId,
    mayHoldData: before.papers !== undefined,
  });
}

async function whatIsHere({ machine }: ThisVm, { resume }: JoinOptions): Promise<Before> {
  const [papers, draft] = [await readPapers(machine), await readDraft(machine)];
  if (resume) {
    if (papers || draft) return { papers, draft };
    throw new UsageError("there is nothing to resume on this VM: leave --resume out");
  }
  if (papers) throw new Error(alreadyPeer(papers));
  if (draft) throw new Error(`${underWay(draft.endpoint)}; nothing has been changed`);
  return {};
}

async function isMember(papers: PeerPapers): Promise<boolean> {
  return ownDaemon(papers)
    .health()
    .then(({ state }) => state === "member")
    .catch(() => false);
}

function alreadyPeer({ identity }: PeerPapers): string {
  return (
    `this VM is already peer "${identity.name}" of cluster ${identity.clusterId}; nothing has been changed. ` +
    "If that join was interrupted, continue with --resume; to remove the VM from that cluster: milvus-onprem teardown"
  );
}

/** A join that is resumed keeps its name. */
function named({ papers, draft }: Before, o: JoinOptions): NameOptions {
  const known = papers?.identity ?? draft;
  return { name: o.replace ?? o.name ?? known?.name, advertiseAddress: o.advertiseAddress ?? known?.address };
}

function refuseOtherCluster({ papers }: Before, terms: JoinTerms): void {
  if (!papers || papers.identity.clusterId === terms.clusterId) return;
  const { name, clusterId } = papers.identity;
  throw new Error(
    `this VM is peer "${name}" of another cluster (${clusterId}), not of ${terms.clusterId}; nothing has been changed`,
  );
}

function papersOf(
  { caPem, endpoint }: AdmissionClient,
  { clusterId, daemonPort, dataRoot }: JoinTerms,
  { name, address }: VmName,
  { keys, reply }: { keys: JoinKeys; reply: JoinReply },
): Required<PeerPapers> {
  const { tokenSha256 } = reply;
  const identity = {
    clusterId,
    name,
    address,
    daemonPort,
    dataRoot,
    tokenSha256,
    joinedThrough: endpoint,
  };
  const milvus = { certPem: reply.milvusCertPem, keyPem: keys.milvus.keyPem };
  return { identity, caPem, certPem: reply.certPem, keyPem: keys.own.keyPem, milvus };
}

interface JoinResult {
  readonly cluster: string;
  readonly clusterId: string;
  readonly peer: { readonly name: string; readonly address: string };
  readonly expected: number;
  readonly joined: number;
}

function placeText({ cluster, peer }: JoinResult, job: Job): string {
  if (job.state !== "succeeded") return endText(job);
  return `${peer.name} at ${peer.address} is a peer of ${cluster}, and clients may connect to it`;
}

/** For people. */
export function joinText({ cluster, peer, expected, joined }: JoinResult): string {
  const missing = expected - joined;
  const head = `${peer.name} at ${peer.address} has joined ${cluster}: ${joined} of ${expected} peers`;
  return missing > 0
    ? `${head}\nrun the same command on ${missing} more VM${missing === 1 ? "" : "s"}; the cluster then forms automatically`
    : `${head}\nthe cluster is forming now; milvus-onprem status shows the progress`;
}
