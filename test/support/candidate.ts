/**
 * A daemon's candidacy in its own process, so that a test can kill and pause it like a daemon. It reads commands as lines of JSON from
 * stdin, and writes events as lines of JSON to stdout. It ends when stdin is closed.
 */
import { createInterface } from "node:readline";
import { Election } from "../../lib/daemon/election/election";
import { EtcdAdapter } from "../../lib/etcd/adapter";
import type { EtcdMember, EtcdTls } from "../../lib/etcd/client";
import { keyFeed } from "./key-feed";

export interface CandidateStart {
  readonly name: string;
  readonly key: string;
  readonly ttlSeconds: number;
  readonly members: readonly EtcdMember[];
  readonly tls: EtcdTls;
}

export type CandidateOrder =
  | { readonly do: "stepDown" }
  /** Writes as if the process had read its term before it was paused. */
  | { readonly do: "write"; readonly key: string; readonly term: string };

/** `acts`: it leads, and has written for the first time. */
export type CandidateNews =
  | { readonly acts: string }
  | { readonly wrote: boolean; readonly believesIn: string | null };

function tell(news: CandidateNews): void {
  process.stdout.write(`${JSON.stringify(news)}\n`);
}

function run({
  name,
  key,
  ttlSeconds,
  members,
  tls,
}: CandidateStart): (order: CandidateOrder) => Promise<void> {
  const store = new EtcdAdapter({ tls, members, callTimeoutMs: 800 });
  const write = async (to: string, term: string): Promise<boolean> =>
    (await store.commit([{ key: to, value: name }], { leader: key, term })) !== undefined;
  const onChange = (sentence: string): void => {
    const term = / is the leader in term (\d+)/.exec(sentence)?.[1];
    if (term) void write(`${key}-acts`, term).then((done) => done && tell({ acts: term }));
  };
  const election = new Election({
    store,
    subscribe: keyFeed(store, key),
    key,
    candidate: name,
    ttlSeconds,
    onChange,
  });
  election.start();
  return async (order) => {
    if (order.do === "stepDown") await election.stepDown();
    else tell({ wrote: await write(order.key, order.term), believesIn: election.term() ?? null });
  };
}

let obey: ((order: CandidateOrder) => Promise<void>) | undefined;
const orders = createInterface({ input: process.stdin });
orders.on("line", (line) => {
  if (obey) void obey(JSON.parse(line) as CandidateOrder);
  else obey = run(JSON.parse(line) as CandidateStart);
});
orders.on("close", () => process.exit(0));
