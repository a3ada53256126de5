import type { Construct } from "constructs";
import type { Attributes } from "../bindings/attributes";
import { checkedProps } from "../private/checked-props";
import { aliasProps, collectionProps } from "../private/object-schemas";
import { Grantable } from "./grantable";
import type { CollectionProps, DatabaseReference, ObjectOptions } from "./props";

/** A collection with its indexes: see docs/guides/databases.md. `grantRead(user)` and `grantReadWrite(user)` give access to it. */
export class Collection extends Grantable<CollectionProps> {
  /** The database that it is in. */
  public readonly database: DatabaseReference = this.props.database;

  constructor(scope: Construct, id: string, props: CollectionProps) {
    super(scope, id, "collection", (self) => ({
      ...checkedProps(self, collectionProps, props),
      cluster: props.database.cluster,
    }));
  }

  /** Declares an alias. To switch it atomically, move this call to another collection. */
  public addAlias(id: string, options?: ObjectOptions): Alias {
    return new Alias(this, `alias-${id}`, { ...options, name: options?.name ?? id, collection: this });
  }

  protected targets(): { database: string; collection: string }[] {
    return [{ database: this.database.name, collection: this.name }];
  }

  protected override ownAttributes(): Attributes {
    return { deletion_protection: this.props.deletionProtection };
  }
}

export interface AliasProps extends ObjectOptions {
  /** The collection that it points to. */
  readonly collection: Collection;
}

/** A second name for a collection. Its `grantRead` and `grantReadWrite` cover both names, because Milvus versions differ in which they check. */
export class Alias extends Grantable<AliasProps> {
  constructor(scope: Construct, id: string, props: AliasProps) {
    super(scope, id, "alias", (self) => {
      const checked = checkedProps(self, aliasProps, props);
      return { ...checked, cluster: checked.collection.cluster, database: checked.collection.database };
    });
    this.dependOn(props.collection);
  }

  protected targets(): { database: string; collection: string }[] {
    const { database, name } = this.props.collection;
    return [this.name, name].map((collection) => ({ database: database.name, collection }));
  }

  protected override settings(): object {
    return { collection: this.props.collection.name };
  }
}
