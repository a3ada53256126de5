import type { Construct } from "constructs";
import type { Attributes } from "../bindings/attributes";
import { checkedProps } from "../private/checked-props";
import { databaseProps } from "../private/object-schemas";
import { Collection } from "./collection";
import { Grantable } from "./grantable";
import type { CollectionOptions, DatabaseProps } from "./props";

/** A database in Milvus. Its `grantRead` and `grantReadWrite` cover all collections in it, also future ones. */
export class Database extends Grantable<DatabaseProps> {
  constructor(scope: Construct, id: string, props: DatabaseProps) {
    super(scope, id, "database", (self) => checkedProps(self, databaseProps, props));
  }

  /** Declares a collection in it. */
  public addCollection(id: string, options: CollectionOptions): Collection {
    return new Collection(this, `collection-${id}`, {
      ...options,
      name: options?.name ?? id,
      database: this,
    });
  }

  protected targets(): { database: string; collection: string }[] {
    return [{ database: this.name, collection: "*" }];
  }

  protected override ownAttributes(): Attributes {
    return { deletion_protection: this.props.deletionProtection };
  }
}
