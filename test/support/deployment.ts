import { spawn, type ChildProcess } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { App, TerraformOutput, TerraformStack } from "cdktf";
import {
  MilvusCluster,
  MilvusVersion,
  MinioWidePool,
  Peer,
  PulsarSingleton,
  VirtualIp,
  type MilvusClusterProps,
} from "../../constructs";
import type { RoleName } from "../../lib/cluster/spec";
import type { DataCentre } from "../../tools/data-centre";
import { ROOT } from "../../tools/exec";

export interface Outcome {
  code: number;
  /** Standard output and error together, without colours. */
  output: string;
}

export interface Variation {
  cluster?: Partial<MilvusClusterProps>;
  /** Numbers of the lab's VMs that are peers. */
  vms?: number[];
  /** VM numbers in each pool. @default - one pool with all */
  pools?: number[][];
  /** VM that runs Pulsar; null: none. @default 2 */
  pulsarVm?: number | null;
  /** VM of Pulsar's old host, if it is lost for good. @default - none */
  lostPulsarHost?: string;
  /** VM on which Pulsar starts automatically if its host has been gone for some seconds. */
  pulsarFailover?: { vm: number; afterSeconds: number };
  /** Virtual IP for clients, with its prefix length. */
  virtualIp?: string;
  /** More properties of peers, by VM number. */
  peers?: Record<
    number,
    { id?: string; address?: string; ssh?: Record<string, unknown>; roles?: RoleName[] }
  >;
}

const folderOf = (name: string): string => join(ROOT, ".cache/test", name);

/** A cluster that the real terraform, or OpenTofu, deploys from its own folder. */
export class Deployment {
  /** What every variation starts from. */
  defaults: Variation = {};

  private constructor(
    readonly name: string,
    private readonly centre: DataCentre,
    private readonly root: string,
    private readonly program: string,
  ) {}

  /** `program`: path of OpenTofu, for example. */
  static create(name: string, centre: DataCentre, program?: string): Deployment {
    rmSync(folderOf(name), { recursive: true, force: true });
    return Deployment.open(name, centre, program);
  }

  /** Keeps the state of an earlier process, if there is any. */
  static open(name: string, centre: DataCentre, program = "terraform"): Deployment {
    mkdirSync(folderOf(name), { recursive: true });
    return new Deployment(name, centre, folderOf(name), program);
  }

  /** A copy of the same program and state, like the working copy of a colleague. */
  fork(name: string): Deployment {
    const other = Deployment.create(name, this.centre, this.program);
    copyFileSync(this.stateFile, other.stateFile);
    return other;
  }

  get folder(): string {
    return join(this.root, "stacks", this.name);
  }

  get stateFile(): string {
    return join(this.root, "terraform.tfstate");
  }

  /** Whether the last apply has succeeded, with the configuration that is synthesised now. */
  get isApplied(): boolean {
    return existsSync(this.appliedFile) && readFileSync(this.appliedFile, "utf8") === this.configuration;
  }

  private get appliedFile(): string {
    return join(this.root, "applied.json");
  }

  private get configuration(): string {
    return readFileSync(join(this.folder, "cdk.tf.json"), "utf8");
  }

  /** Attributes of the only resource of a type, from the state. */
  attributes(type: string): Record<string, unknown> {
    const state = JSON.parse(readFileSync(this.stateFile, "utf8")) as {
      resources: { type: string; instances: { attributes: Record<string, unknown> }[] }[];
    };
    return state.resources.find((r) => r.type === type)!.instances[0]!.attributes;
  }

  /** Writes the Terraform configuration of a cluster on the lab's VMs, and initialises the folder. */
  async synth(variation: Variation = {}): Promise<void> {
    const app = new App({ outdir: this.root, skipValidation: false });
    const stack = new TerraformStack(app, this.name);
    stack.addOverride("terraform.backend", { local: { path: this.stateFile } });
    const cluster = { ...this.defaults.cluster, ...variation.cluster };
    this.compose(stack, { ...this.defaults, ...variation, cluster });
    app.synth();
    await this.must("init", "-input=false", "-no-color");
  }

  plan(...args: string[]): Promise<Outcome> {
    return this.terraform("plan", "-input=false", "-no-color", ...args);
  }

  async apply(...args: string[]): Promise<Outcome> {
    const outcome = await this.terraform("apply", "-input=false", "-no-color", "-auto-approve", ...args);
    if (outcome.code === 0) writeFileSync(this.appliedFile, this.configuration);
    return outcome;
  }

  destroy(): Promise<Outcome> {
    return this.terraform("destroy", "-input=false", "-no-color", "-auto-approve");
  }

  terraform(...args: string[]): Promise<Outcome> {
    return this.start(...args).outcome;
  }

  /** A running terraform, for tests that interrupt it. Killing its process group also kills the provider. */
  start(...args: string[]): { child: ChildProcess; outcome: Promise<Outcome>; output: () => string } {
    if (args[0] === "apply") rmSync(this.appliedFile, { force: true });
    const child = spawn(this.program, args, {
      cwd: this.folder,
      env: { ...process.env, ...this.centre.env },
      detached: true,
    });
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
    child.stderr.on("data", (chunk: Buffer) => (output += chunk.toString()));
    const outcome = new Promise<Outcome>((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (code) => resolve({ code: code ?? 1, output }));
    });
    return { child, outcome, output: () => output };
  }

  async must(...args: string[]): Promise<string> {
    const { code, output } = await this.terraform(...args);
    if (code !== 0) throw new Error(`${this.program} ${args.join(" ")} failed:\n${output}`);
    return output;
  }

  /** The value of an output, even if it is sensitive. */
  async output<T = string>(name: string): Promise<T> {
    return JSON.parse(await this.must("output", "-json", name)) as T;
  }

  private compose(
    stack: TerraformStack,
    {
      cluster: props,
      vms = [1, 2, 3],
      pools = [vms],
      pulsarVm = 2,
      lostPulsarHost: lostHost,
      pulsarFailover: failover,
      virtualIp,
      peers = {},
    }: Variation,
  ): void {
    const { lab, inventory } = this.centre;
    const found = JSON.parse(readFileSync(inventory, "utf8")) as {
      registry: string;
      version?: string;
      images: { milvus?: string };
    };
    const version = MilvusVersion.of(found.version ?? "v2.3.5");
    // Without its image, a selected version would get the stand-in.
    const images = { milvus: found.images.milvus, ...(props?.images ?? found.images) };
    const cluster = new MilvusCluster(stack, "vectors", {
      version,
      registry: found.registry,
      ...props,
      images,
    });
    const members = vms.map((number) => {
      const vm = lab.vm(number);
      const name = `peer-${number}`;
      const { id = name, address = vm.address, ssh, roles } = peers[number] ?? {};
      const login = {
        user: vm.user,
        privateKeyFile: vm.privateKeyFile,
        hostKey: vm.hostKey,
        timeoutSeconds: 20,
        ...ssh,
      };
      return new Peer(cluster, id, { name, address, ssh: login, roles });
    });
    pools.forEach((pool, i) => {
      const of = members.filter((_, member) => pool.includes(vms[member]!));
      new MinioWidePool(cluster, i === 0 ? "storage" : `storage-${i + 1}`, { peers: of, drivesPerPeer: 4 });
    });
    if (virtualIp !== undefined) new VirtualIp(cluster, "vip", { address: virtualIp });
    const onVm = (vm: number): Peer => members[vms.indexOf(vm)]!;
    if (pulsarVm !== null)
      new PulsarSingleton(cluster, "pulsar", {
        host: onVm(pulsarVm),
        lostHost,
        failover: failover && { host: onVm(failover.vm), afterSeconds: failover.afterSeconds },
      });
    const outputs = { endpoint: cluster.endpoint, endpoints: cluster.endpoints };
    for (const [id, value] of Object.entries(outputs))
      new TerraformOutput(stack, id, { value, staticId: true });
    new TerraformOutput(stack, "rootPassword", {
      value: cluster.rootPassword,
      sensitive: true,
      staticId: true,
    });
  }
}
