import { families } from "../lib/cluster/families";
import { newestOf } from "../lib/cluster/version";

/** A Milvus version: `MilvusVersion.V2_6` or `MilvusVersion.of("v2.6.27")`. Whether it is supported is checked at synth. */
export class MilvusVersion {
  /** Newest patch of 2.3 that this package knows. It gets no more fixes. */
  public static readonly V2_3 = MilvusVersion.newest("2.3");
  /** Newest patch of 2.4 that this package knows. It gets no more fixes. */
  public static readonly V2_4 = MilvusVersion.newest("2.4");
  /** Newest patch of 2.5 that this package knows. It gets no more fixes. */
  public static readonly V2_5 = MilvusVersion.newest("2.5");
  /** Newest patch of 2.6 that this package knows. A newer package may bring a newer patch: the plan then shows the upgrade. */
  public static readonly V2_6 = MilvusVersion.newest("2.6");
  /** Newest patch of 3.0 that this package knows. A newer package may bring a newer patch: the plan then shows the upgrade. */
  public static readonly V3_0 = MilvusVersion.newest("3.0");

  /**
   * Returns the version of that name.
   * @param name e.g. "v2.6.27"; the "v" is optional
   */
  public static of(name: string): MilvusVersion {
    if (typeof name !== "string")
      throw new Error(`MilvusVersion.of: expected a string such as "v2.6.27", but got ${name}`);
    return new MilvusVersion(name.startsWith("v") ? name : `v${name}`);
  }

  private static newest(line: string): MilvusVersion {
    return MilvusVersion.of(newestOf(families.find((family) => family.line === line)!));
  }

  private constructor(
    /** Name of the version, e.g. "v2.6.27". */
    public readonly name: string,
  ) {}

  public toString(): string {
    return this.name;
  }
}
