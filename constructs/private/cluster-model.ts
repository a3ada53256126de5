import type { IConstruct } from "constructs";
import { compileSpec } from "../../lib/cluster/compile";
import { defaultImages } from "../../lib/cluster/defaults";
import { hostPort } from "../../lib/cluster/host";
import { portsOf, type PortUse } from "../../lib/cluster/ports";
import { usesRegistryAuth } from "../../lib/cluster/registry-login";
import { checkBackupName, restoreProblem } from "../../lib/cluster/restore-from";
import type { ClusterSpec, CompileResult, Problem } from "../../lib/cluster/spec";
import { findFamily } from "../../lib/cluster/version";
import type { RegistryAuth } from "../registry-auth";
import { literalBackupSecrets } from "./backups-input";
import { groupsOf } from "./flat-names";
import { known, knownEntries } from "./known";
import { membersOf, sameMembers, type ClusterNode, type Members, type PeerNode } from "./members";
import { place, type PlacedProblem } from "./placed-problem";
import { isPulsarSingleton } from "./queue-input";
import { specInput, UNKNOWN_REGISTRY } from "./spec-input";
import { treeProblems } from "./tree-problems";

/** On each side, in the program's order as a ring. So up to five peers all probe each other. */
const NEIGHBOURS = 2;

/** Finds the parts of a cluster in the construct tree, and compiles and checks its specification. */
export class ClusterModel {
  private last?: Compiled;

  constructor(private readonly cluster: ClusterNode) {}

  get members(): Members {
    return this.compiled.members;
  }

  /** Errors of one construct. A MinioHostPools may have the same one for several pools, which is returned once. */
  errorsOf(construct: IConstruct): string[] {
    const own = this.problems.filter((p) => p.construct === construct && p.severity === "error");
    return [...new Set(own.map((p) => p.message))];
  }

  get warnings(): readonly PlacedProblem[] {
    return this.problems.filter((p) => p.severity === "warning");
  }

  /** Empty if the specification is not valid. Validation then fails anyway. */
  get daemonImage(): string {
    const { registry, images } = this.cluster.props;
    const image = images?.daemon ?? this.compiled.result.spec?.images.daemon ?? "";
    return image.replace(UNKNOWN_REGISTRY, registry ?? "");
  }

  /** The registry login, unless it belongs to another registry than that of the daemon's image. It doesn't depend on the cluster's parts. */
  get daemonRegistryAuth(): RegistryAuth | undefined {
    const { registryAuth, registry, images = {}, version } = this.cluster.props;
    const family = findFamily(version.name);
    if (!family) return registryAuth;
    const knownOr = (given: string): string => known(given) ?? `${UNKNOWN_REGISTRY}/image`;
    const own = Object.entries(images).map(([name, image]) => [name, knownOr(image)] as const);
    const host = registry && (known(registry) ?? UNKNOWN_REGISTRY);
    const all = { ...defaultImages(family, version.name, host), ...Object.fromEntries(own) };
    return usesRegistryAuth({ images: all, version: version.name }, all.daemon) ? registryAuth : undefined;
  }

  /** Virtual IP for which certificates must be valid. Only clients with TLS need that. */
  get certifiedAddress(): string | undefined {
    const { clientTls = "off" } = groupsOf(this.cluster.props).security ?? {};
    return clientTls === "off" ? undefined : this.members.addresses[0]?.address;
  }

  /** Ports that a peer will listen on. Empty if the specification is not valid. */
  portsOf(peer: PeerNode): number[] {
    return portNumbers(this.compiled.listeners.get(peer) ?? []);
  }

  /** `host:port,port` of the peers that this one probes: its neighbours, and those that have its images. Probing all would be quadratic. */
  reachabilityOf(peer: PeerNode): string[] {
    const all = [...this.compiled.listeners];
    const own = all.findIndex(([other]) => other === peer);
    const registry = this.daemonImage.replace(/(:\d+)?\/.*/, "");
    return all.flatMap(([{ address }, uses], i) => {
      const distance = Math.min(Math.abs(i - own), all.length - Math.abs(i - own));
      const isProbed = i !== own && (distance <= NEIGHBOURS || i === 0 || address === registry);
      if (!isProbed) return [];
      const [first, ...more] = portNumbers(uses.filter((use) => use.remote));
      return [hostPort(address, first!), ...more].join(",");
    });
  }

  /** Mount points that a peer needs, if any. They may be tokens. */
  mountPointsOf(peer: PeerNode): string[] | undefined {
    const pool = this.members.pools.find(({ peers }) => peers.includes(peer));
    return listed(pool?.settings.mountPoints);
  }

  /** Data directories of a peer outside of the data root, if any. They may be tokens. */
  dataDirsOf(peer: PeerNode): string[] | undefined {
    const [queue] = this.members.queues;
    const runsPulsar = queue !== undefined && isPulsarSingleton(queue) && queue.host === peer;
    const { etcd, milvus, pulsar } = this.cluster.props.dataDirs ?? {};
    return listed([etcd, milvus, runsPulsar ? pulsar : undefined].filter((dir) => dir !== undefined));
  }

  private get problems(): PlacedProblem[] {
    const { members, result } = this.compiled;
    // Without storage, the specification has a stand-in, whose problems don't count.
    const stored = members.pools.length + members.stores.length > 0;
    const real = ({ path }: Problem) => stored || !path.startsWith("storage");
    const inSpec = result.problems.filter(real);
    return [
      ...treeProblems(this.cluster, members),
      ...this.exposedSecrets,
      ...this.restoration,
      ...inSpec.map((p) => place(p, this.cluster, members)),
    ];
  }

  private get restoration(): PlacedProblem[] {
    const { restoreFrom } = this.cluster.props;
    const { spec } = this.compiled.result;
    if (!restoreFrom || !spec) return [];
    const backup = known(restoreFrom.backup);
    const problems = {
      restoreFrom: restoreProblem(spec),
      "restoreFrom.backup": backup === undefined ? undefined : checkBackupName(backup),
    };
    return Object.entries(problems).flatMap(([path, problem]): PlacedProblem[] =>
      problem === undefined
        ? []
        : [{ severity: "error", construct: this.cluster, message: `${path}: ${problem}` }],
    );
  }

  private get exposedSecrets(): PlacedProblem[] {
    const { backups, secretConfig } = this.cluster.props;
    const settings = Object.keys(knownEntries(known(secretConfig) ?? {}));
    const literals = [
      ...(backups ? literalBackupSecrets(backups) : []),
      ...settings.map((key) => `secretConfig["${key}"]`),
    ];
    return literals.map((path) => ({
      severity: "warning",
      construct: this.cluster,
      message: `${path} is a literal and will be readable in cdk.tf.json; use a sensitive TerraformVariable, or another resource's attribute`,
    }));
  }

  /** Compiled again only if parts were added: constructs themselves never change. */
  private get compiled(): Compiled {
    const members = membersOf(this.cluster);
    if (!this.last || !sameMembers(this.last.members, members)) {
      const result = compileSpec(specInput(this.cluster.clusterName, this.cluster.props, members));
      this.last = { members, result, listeners: listenersOf(members, result.spec) };
    }
    return this.last;
  }
}

interface Compiled {
  readonly members: Members;
  readonly result: CompileResult;
  readonly listeners: ReadonlyMap<PeerNode, readonly PortUse[]>;
}

function listenersOf({ peers }: Members, spec: ClusterSpec | undefined): Compiled["listeners"] {
  return new Map(spec ? peers.map((peer) => [peer, portsOf(spec, peer.peerName)]) : []);
}

function listed(values: readonly string[] = []): string[] | undefined {
  return values.length > 0 ? [...new Set(values)] : undefined;
}

/** Sorted, for readers of the plan. */
function portNumbers(uses: readonly PortUse[]): number[] {
  return [...new Set(uses.map((use) => use.port))].sort((a, b) => a - b);
}
