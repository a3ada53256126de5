import {
  Aspects,
  dependable,
  TerraformDataSource,
  TerraformResource,
  type IAspect,
  type ITerraformDependable,
  type TerraformStack,
} from "cdktf";
import type { IConstruct } from "constructs";
import { isTagged, MILVUS_CLUSTER, MILVUS_OBJECT, PEER } from "./tag";

/**
 * Supports `something.node.addDependency(cluster)`, also with a peer: every resource in `something` gets a `depends_on`. cdktf itself
 * ignores dependencies between constructs.
 */
export function honourNodeDependencies(stack: TerraformStack): void {
  const aspects = Aspects.of(stack);
  if (!aspects.all.some((a) => a instanceof NodeDependencies)) aspects.add(new NodeDependencies());
}

/** A MilvusCluster, a Peer, or an object in Milvus. */
type Dependency = IConstruct & ITerraformDependable;

class NodeDependencies implements IAspect {
  private readonly references = new Map<Dependency, string>();

  visit(node: IConstruct): void {
    if (!TerraformResource.isTerraformResource(node) && !TerraformDataSource.isTerraformDataSource(node))
      return;
    const added = this.dependenciesOf(node).map((d) => this.reference(d));
    if (added.length > 0) node.dependsOn = [...new Set([...(node.dependsOn ?? []), ...added])];
  }

  private dependenciesOf(node: IConstruct): Dependency[] {
    return node.node.scopes
      .flatMap((scope) => scope.node.dependencies)
      .filter((d): d is Dependency => [MILVUS_CLUSTER, PEER, MILVUS_OBJECT].some((kind) => isTagged(d, kind)))
      .filter((d) => !node.node.scopes.includes(d));
  }

  /** Returns the same token each time, so that a second synthesis doesn't add it again. */
  private reference(dependency: Dependency): string {
    const known = this.references.get(dependency) ?? dependable(dependency);
    this.references.set(dependency, known);
    return known;
  }
}
