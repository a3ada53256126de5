import { Construct, type IConstruct } from "constructs";
import { type ITerraformDependable, TerraformStack, Token } from "cdktf";
import { MilvusResource } from "../bindings/milvus-resource";
import type { Attributes } from "../bindings/attributes";
import { nameAtSynth, versionAtSynth } from "../private/known";
import { honourNodeDependencies } from "../private/node-dependencies";
import { isTagged, MILVUS_OBJECT, tag } from "../private/tag";
import { fromAttributes, toAttributes } from "../../lib/cluster/objects/attributes";
import { objectProblems } from "../../lib/cluster/objects/problems";
import { qualifiedName } from "../../lib/cluster/schema/objects";
import type { ClusterReference, DatabaseReference, ObjectOptions } from "./props";

type Kind = "database" | "collection" | "alias" | "role" | "user";

/** What a subclass passes on once it has checked its properties. */
interface Declaration extends ObjectOptions {
  readonly cluster: ClusterReference;
  readonly database?: DatabaseReference;
  readonly formerName?: string;
}

/**
 * An object in Milvus. Its Terraform address follows from its name there, not from the construct's path. Otherwise, moving a construct
 * would create and drop the same object in one apply.
 */
export abstract class MilvusObject<Props> extends Construct implements ITerraformDependable {
  /** The cluster that it is in. */
  public readonly cluster: ClusterReference;
  /** Its name in Milvus. */
  public readonly name: string;
  protected readonly props: Props;
  protected readonly resource: MilvusResource;
  protected readonly milvusVersion: string;
  /** The ids of the objects that it refers to. */
  private readonly triggers = new Map<unknown, string>();

  constructor(scope: Construct, id: string, kind: Kind, check: (self: IConstruct) => Props & Declaration) {
    super(scope, id);
    tag(this, MILVUS_OBJECT);
    const props = (this.props = check(this));
    const { cluster, database, formerName, importFrom } = props;
    this.cluster = cluster;
    this.name = nameAtSynth(this, props.name);
    this.milvusVersion = versionAtSynth(this, cluster.milvusVersion).name;
    const names = { database: database && nameAtSynth(this, database.name), name: this.name };
    const settings = (): Attributes =>
      toAttributes(kind, { ...props, ...this.settings(), ...names }, Token.isUnresolved);
    // cdktf only resolves a reference to another stack if its token exists before the synthesis.
    const { access } = cluster;
    this.resource = new ObjectResource(this, kind, () => ({
      cluster: access,
      milvus_version: this.milvusVersion,
      ...settings(),
      ...this.ownAttributes(),
      triggers: this.triggers.size > 0 ? [...this.triggers.values()] : undefined,
    }));
    const logicalId = (name: string): string =>
      [cluster.clusterName.replace(/^\d/, "_$&"), names.database, name].filter(Boolean).join("-");
    this.resource.overrideLogicalId(logicalId(this.name));
    this.claim(`${kind} ${qualifiedName(names)} of cluster ${cluster.clusterName}`);
    if (formerName !== undefined) this.resource.moveFromId(`milvus_${kind}.${logicalId(formerName)}`);
    if (importFrom !== undefined) this.resource.importFrom(`${qualifiedName(names)}:${importFrom}`);
    this.dependOn(database);
    honourNodeDependencies(TerraformStack.of(this));
    // The plan checks what only Terraform knows.
    const validate = (): string[] =>
      hasToken(settings()) ? [] : objectProblems(kind, fromAttributes(kind, settings()), this.milvusVersion);
    this.node.addValidation({ validate });
  }

  /** Its address in Terraform, for `dependsOn`. */
  public get fqn(): string {
    return this.resource.fqn;
  }

  /** Settings that differ from the properties, at synth. */
  protected settings(): object {
    return {};
  }

  /** Terraform attributes that aren't settings in Milvus. */
  protected ownAttributes(): Attributes {
    return {};
  }

  /** Ignores what the program doesn't declare. */
  protected dependOn(other: unknown): void {
    if (!isTagged<MilvusObject<unknown>>(other, MILVUS_OBJECT)) return;
    if (other.cluster.clusterName !== this.cluster.clusterName)
      throw new Error(`${this.node.path} can't refer to ${other.node.path}, which is in another cluster`);
    this.triggers.set(other, other.resource.getStringAttribute("id"));
  }

  /** cdktf would silently merge two resources with the same address. */
  private claim(what: string): void {
    const stack = TerraformStack.of(this);
    const claimed = claims.get(stack) ?? new Map<string, string>();
    if (claimed.has(what))
      throw new Error(`${this.node.path}: ${claimed.get(what)} already declares ${what}`);
    claims.set(stack, claimed.set(what, this.node.path));
  }
}

const claims = new WeakMap<TerraformStack, Map<string, string>>();

function hasToken(value: unknown): boolean {
  return (
    Token.isUnresolved(value) || (typeof value === "object" && Object.values(value ?? {}).some(hasToken))
  );
}

class ObjectResource extends MilvusResource {
  constructor(
    scope: Construct,
    kind: Kind,
    protected readonly attributes: () => Attributes,
  ) {
    super(scope, "Default", `milvus_${kind}`, {});
  }
}
