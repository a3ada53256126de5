import { type Command, Option } from "commander";
import { newClusterId, newSecrets } from "../../api/credentials";
import { newToken, tokenSha256 } from "../../api/token";
import type { JoinTokenReply } from "../../api/wire";
import { checkSecret, checkSecretConfig } from "../../cluster/limits";
import { needsOf } from "../../cluster/needs";
import { CONFIG_DIR } from "../../cluster/paths";
import type { ClusterSecrets, ExternalSecrets } from "../../cluster/secrets";
import { ALERT_FORMATS, type ClusterSpec, WATCHDOG_MODES } from "../../cluster/spec";
import { checkNewPeerName, checkWebhookUrl } from "../../cluster/validators";
import { type PendingCluster, PENDING_CLUSTER_FILE } from "../../daemon/joining/pending-cluster";
import { joinTokenFor, joinTokenSeal } from "../../daemon/joining/join-request";
import { obstacleTo } from "../../daemon/supervisor/virtual-ip/host-address";
import { cleanHost, type Machine, type PeerPapers } from "../../host";
import { collect, wholeNumber } from "../arguments";
import { unquoted } from "../../util/user-text";
import { UsageError } from "../exit";
import { moment } from "../format";
import { imageOption, outputOption, registryOption, waitOptions, type WaitOptions } from "../options";
import { type OutputFormat, print } from "../output";
import { facts } from "../table";
import { backupFiles, type BackupFiles, backupOptions, type BackupOptions, backupsOf } from "../vm/backups";
import { waitFormed } from "../vm/formed";
import { mustFit } from "../vm/look";
import {
  checkedSpec,
  secretSettings,
  settings,
  sizeOf,
  templateOf,
  type TemplateOptions,
} from "../vm/template";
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
import { joinLine } from "./join-token";

export interface InitOptions extends TemplateOptions, NameOptions, WaitOptions, BackupOptions {
  readonly registryUser?: string;
  readonly registryPasswordFile?: string;
  readonly alertWebhookFile?: string;
  readonly configFile?: string;
  readonly output: OutputFormat;
}

export function addInit(program: Command): void {
  const command = program
    .command("init")
    .description("start a cluster on this VM; prints the command with which the other VMs join")
    .addOption(
      new Option("--mode <mode>", "standalone: one VM")
        .choices(["distributed", "standalone"])
        .default("distributed"),
    )
    .option("--milvus-version <version>", "e.g. v2.3.5; default: the newest that this program knows")
    .option("--ha-cluster-size <n>", "number of VMs that form the cluster; default 3", wholeNumber(1, 50))
    .option("--drives-per-peer <n>", "MinIO drives on each VM; default 4, standalone 1", wholeNumber(1, 64))
    .option(
      "--pool-per-host",
      "a MinIO pool for each VM instead of one for all; the cluster then survives no lost VM",
    )
    .option("--data-root <directory>", "directory that holds all data, on every VM")
    .option(
      "--advertise-address <address>",
      "address at which the others reach this VM; default: that of the default route",
    )
    .option("--name <name>", "name of this peer; default: the host name")
    .option("--cluster-name <name>", "name of the cluster", "milvus")
    .addOption(registryOption())
    .option("--registry-user <name>", "user that pulls images there")
    .option("--registry-password-file <file>", "file with that user's password")
    .addOption(imageOption())
    .option("--daemon-port <port>", "port of the daemons", wholeNumber(1, 65_535))
    .option("--port <name=port>", "another port that differs from its default; repeatable", collect)
    .option("--config <key=value>", "a Milvus setting; repeatable", collect)
    .option("--config-file <file>", "file with such settings, one per line; for keys of other services")
    .option(
      "--pulsar-host <peer>",
      "name of the peer that runs Pulsar, for versions that need it; default: this one",
    )
    .option(
      "--vip <address>",
      "free address where clients connect, e.g. 10.0.0.10/24; when the VM that has it fails, another one takes it over",
    )
    .addOption(
      new Option(
        "--internal-ports <state>",
        "open: load no firewall; default: closed to all but the peers",
      ).choices(["closed", "open"]),
    )
    .option("--metrics-network <cidr>", "network that may scrape Milvus' metrics ports; repeatable", collect)
    .option("--alert-webhook-file <file>", "file with the URL where alerts are posted")
    .addOption(
      new Option("--alert-format <format>", "format that the webhook expects").choices([...ALERT_FORMATS]),
    )
    .addOption(
      new Option("--watchdog <mode>", "whether unhealthy containers are restarted").choices([
        ...WATCHDOG_MODES,
      ]),
    )
    .addOption(outputOption());
  waitOptions(backupOptions(command)).action(init);
}

async function init(o: InitOptions): Promise<void> {
  const vm = thisVm();
  await refuseMember(vm.machine);
  const self = await describeVm(vm.machine, o);
  const reserved = checkNewPeerName(self.name);
  if (reserved !== undefined) throw new UsageError(`--name: ${reserved}`);
  const size = sizeOf(o);
  const files = await backupFiles(vm.machine, o);
  const config = await settings(vm.machine, o);
  const template = { ...templateOf({ ...o, config }, self.name, vm.image), backups: backupsOf(o, files) };
  const spec = checkedSpec(template, size, self);
  const given = await secretFiles(vm, o);
  await mustFit(vm.machine, {
    ...needsOf(spec, self.name),
    dataRoot: spec.dataRoot,
    registries: registriesOf(vm),
    address: self.address,
    reachability: [],
  });
  // The command runs in a container that has the network of its VM.
  const obstacle = spec.virtualIp && (await obstacleTo(spec.virtualIp));
  if (obstacle) throw new UsageError(`--vip: ${obstacle}; nothing has been changed`);
  const made = await begin(vm, self, spec, {
    template,
    expected: size,
    external: externalSecrets(files, config),
    ...given,
  });
  // Printed before the wait, because the token is stored nowhere else.
  print(o.output, resultOf(spec, self, size, made), initText);
  if (o.wait ?? size === 1) process.exitCode = await waitFormed(ownDaemon(made.papers), o);
}

async function refuseMember(machine: Machine): Promise<void> {
  const papers = await readPapers(machine);
  if (!papers) return;
  const { name, clusterId } = papers.identity;
  throw new Error(
    `this VM is already peer "${name}" of cluster ${clusterId}; nothing has been changed. See milvus-onprem status; ` +
      "to begin another cluster here, take it out of that one first (milvus-onprem teardown)",
  );
}

type GivenSecrets = Pick<PendingCluster, "registryAuth" | "alertWebhookUrl">;

/** Secrets come from files, because every user of the VM can see command lines. */
async function secretFiles({ machine }: ThisVm, o: InitOptions): Promise<GivenSecrets> {
  if ((o.registryUser === undefined) !== (o.registryPasswordFile === undefined)) {
    throw new UsageError("--registry-user and --registry-password-file go together");
  }
  const read = async (path: string): Promise<string> => (await machine.readFile(path)).trim();
  const alertWebhookUrl =
    o.alertWebhookFile === undefined ? undefined : unquoted(await read(o.alertWebhookFile));
  const wrong = alertWebhookUrl === undefined ? undefined : checkWebhookUrl(alertWebhookUrl);
  if (wrong !== undefined) throw new UsageError(`--alert-webhook-file: ${wrong}`);
  if (o.registryUser === undefined) return { alertWebhookUrl };
  const password = await read(o.registryPasswordFile!);
  const bad = password === "" ? "it is empty" : checkSecret(password);
  if (bad !== undefined) throw new UsageError(`--registry-password-file: ${bad}`);
  const registryAuth = { username: o.registryUser, password };
  return { alertWebhookUrl, registryAuth };
}

interface Begun {
  readonly papers: PeerPapers;
  readonly token: string;
  readonly joinToken: JoinTokenReply;
  readonly milvusRootPassword: string;
}

/** Undefined if there are none, as in a cluster of Terraform's. */
function externalSecrets({ secrets }: BackupFiles, config: readonly string[]): ExternalSecrets | undefined {
  const settings = secretSettings(config);
  if (settings.length === 0) return secrets;
  const found = Object.fromEntries(settings);
  const wrong = checkSecretConfig(found);
  if (wrong !== undefined) throw new UsageError(`--config: ${wrong}`);
  return { ...secrets, config: found };
}

/** Creates the cluster's CA and secrets, and starts the daemon, which waits for the other VMs. Cleans up if it fails. */
async function begin(
  vm: ThisVm,
  self: VmName,
  spec: ClusterSpec,
  {
    external,
    ...g
  }: Pick<PendingCluster, "template" | "expected"> & Pick<ClusterSecrets, "external"> & GivenSecrets,
): Promise<Begun> {
  const { createCa, issueMilvusCert, issuePeerCertFor, readRequest, requestCert } =
    await import("../../pki/index.js");
  const ca = await createCa(`${spec.name} CA`);
  const token = newToken(ca.certPem);
  const { keyPem, csrPem } = await requestCert();
  const names = { ...self, virtualIp: spec.virtualIp };
  const certPem = await issuePeerCertFor(csrPem, ca, names);
  const milvus = await issueMilvusCert(ca, names);
  const { name, address, hostname, machineId } = self;
  const { keySha256 } = await readRequest(csrPem);
  const first = { name, address, hostname, machineId, keySha256, clockOffsetMs: 0 };
  const secrets = { ...newSecrets(), external };
  const pending: PendingCluster = { ...g, secrets, caKeyPem: ca.keyPem, peers: [first] };
  const identity = {
    clusterId: newClusterId(spec.name),
    name,
    address,
    tokenSha256: tokenSha256(token),
    daemonPort: spec.ports.daemon,
    dataRoot: spec.dataRoot,
  };
  const papers = { identity, caPem: ca.certPem, certPem, keyPem, milvus };
  const file = {
    path: `${CONFIG_DIR}/${PENDING_CLUSTER_FILE}`,
    content: JSON.stringify(pending),
    mode: 0o600,
  };
  try {
    await enroll(vm, papers, { ...needsOf(spec, name), more: [file], again: "run init again" });
  } catch (error) {
    await cleanHost(vm.machine, { deleteData: false, dataRoot: spec.dataRoot, keepCommand: true }).catch(
      () => undefined,
    );
    throw error;
  }
  const seal = joinTokenSeal(secrets, identity.tokenSha256);
  const joinToken = joinTokenFor(identity, ca.certPem, seal);
  return { papers, token, joinToken, milvusRootPassword: secrets.milvusRootPassword };
}

function resultOf(spec: ClusterSpec, self: VmName, size: number, made: Begun): InitResult {
  const missing = size - 1;
  return {
    cluster: { id: made.papers.identity.clusterId, name: spec.name, version: spec.version, size },
    peer: { name: self.name, address: self.address },
    token: made.token,
    ...(missing > 0 && { join: joinLine(made.joinToken), joinExpiresAt: made.joinToken.expiresAt }),
    waitingFor:
      missing > 0 ? `${missing} more VM${missing === 1 ? "" : "s"} to join` : "the cluster to be formed",
    milvusRootPassword: made.milvusRootPassword,
  };
}

/** What `init` prints. The secrets are never shown again. */
interface InitResult {
  readonly cluster: { id: string; name: string; version: string; size: number };
  readonly peer: { name: string; address: string };
  /** Bearer token of the cluster, which can do everything. */
  readonly token: string;
  /** Command line for the other VMs, and when its token expires; absent if there are none. */
  readonly join?: string;
  readonly joinExpiresAt?: string;
  readonly waitingFor: string;
  /** Password of Milvus' user root, once the cluster is formed. */
  readonly milvusRootPassword: string;
}

/** For people. */
export function initText(result: InitResult): string {
  const { cluster, peer, join, joinExpiresAt, token, waitingFor, milvusRootPassword } = result;
  const head = facts([
    [
      "cluster",
      `${cluster.name} (${cluster.id}), Milvus ${cluster.version}, ${cluster.size === 1 ? "one VM" : `${cluster.size} VMs`}`,
    ],
    ["this peer", `${peer.name} at ${peer.address}`],
    ["Milvus", `user root, password ${milvusRootPassword}`],
    ["token", `${token} (for \`milvus-onprem context add\` on your own machine)`],
    ["waits for", waitingFor],
  ]);
  const next = join
    ? `On each of the other VMs, once they have the milvus-onprem command, run:\n\n  ${join}\n\n` +
      `This works until ${moment(joinExpiresAt)}. Later, \`milvus-onprem join-token\` prints another command.\n\n`
    : "";
  return `${head}\n\n${next}The token and the password are shown only once. Store both safely.`;
}
