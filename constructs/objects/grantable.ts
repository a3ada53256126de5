import { clientGrants } from "../../lib/cluster/objects/privileges";
import { MilvusObject } from "./milvus-object";
import type { Role } from "./role";
import type { User } from "./user";

/** An object that holds rows. */
export abstract class Grantable<Props> extends MilvusObject<Props> {
  /** Lets a user or role search and query it. */
  public grantRead(grantee: User | Role): void {
    this.grant(grantee, false);
  }

  /** Also lets them insert, upsert and delete. */
  public grantReadWrite(grantee: User | Role): void {
    this.grant(grantee, true);
  }

  /** The names under which Milvus checks requests. */
  protected abstract targets(): { database: string; collection: string }[];

  private grant(grantee: User | Role, mayWrite: boolean): void {
    grantee.addGrants(
      this.targets().flatMap((on) => clientGrants(on, mayWrite, this.milvusVersion)),
      this,
    );
  }
}
