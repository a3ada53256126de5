import type { IndexEntry } from "../manifest";
import { pairsOf } from "./calls";
import { oneOf, type Key } from "./keys";
import { fullName } from "./names";
import { readRequest, type Source } from "./query";
import { encodeMessage } from "./protocol";

/** A search for a row's own vector must find the row among so many. */
const NEAREST = 10;
/** Metrics by which no vector is nearer to a vector than itself. */
const OWN_IS_NEAREST = ["L2", "COSINE"];
/** Distances are computed with 32-bit floats. */
const ROUNDING = 1e-5;

/** Searches for rows by their own float vectors, through one index. */
export class SelfSearch {
  searches = 0;
  private readonly missed: Key[] = [];
  private readonly metric: string;
  private readonly isExact: boolean;

  constructor(readonly index: IndexEntry) {
    this.metric = (index.params.metric_type ?? "").toUpperCase();
    this.isExact = index.params.index_type === "FLAT";
  }

  /** Keys that weren't found. An approximate index may miss up to half of them. */
  get failures(): readonly Key[] {
    return this.isExact || this.missed.length > this.searches / 2 ? this.missed : [];
  }

  async search(source: Source, key: Key, vector: Uint8Array): Promise<void> {
    // The cosine of a zero vector is undefined.
    if (!OWN_IS_NEAREST.includes(this.metric) || vector.every((byte) => byte === 0)) return;
    this.searches += 1;
    const nearest = await this.distances(source, vector, "");
    if (nearest.has(String(key))) return;
    // Rows with an equal vector, or the same quantised one, can fill the result.
    const own = (await this.distances(source, vector, oneOf(source.key, [key]))).get(String(key));
    const isTie =
      own !== undefined && [...nearest.values()].some((other) => Math.abs(other - own) <= ROUNDING);
    if (this.isExact ? !isTie : own === undefined || nearest.size === 0) this.missed.push(key);
  }

  private async distances(source: Source, vector: Uint8Array, dsl: string): Promise<Map<string, number>> {
    type Ids = { int_id?: { data: string[] }; str_id?: { data: string[] } };
    type Reply = { results: { scores: number[]; ids: Ids | null } | null };
    const placeholders = [{ tag: "$0", type: "FloatVector", values: [vector] }];
    const request = {
      ...readRequest(source),
      dsl,
      dsl_type: "BoolExprV1",
      nq: 1,
      placeholder_group: encodeMessage("common.PlaceholderGroup", { placeholders }),
      search_params: pairsOf({
        anns_field: this.index.field,
        topk: String(NEAREST),
        metric_type: this.metric,
        params: "{}",
      }),
    };
    const { calls } = source;
    const { results } = await calls.retry(() =>
      calls.ask<Reply>(`search ${fullName(source)}`, "Search", request),
    );
    const keys = (results?.ids?.int_id ?? results?.ids?.str_id)?.data ?? [];
    return new Map(keys.map((key, i) => [key, results!.scores[i]!]));
  }
}
