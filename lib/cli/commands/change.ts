import { Argument, type Command } from "commander";
import type { SpecReply } from "../../api/wire";
import { withInternalPorts, withoutPeer, withPulsarOn, withVersion } from "../../cluster/edit";
import { poolWith } from "../../cluster/pool";
import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec } from "../../cluster/spec";
import { didYouMean } from "../../cluster/suggest";
import { collect } from "../arguments";
import { UsageError } from "../exit";
import { changeCommand } from "../jobs/change";

/** For clusters that are not managed by Terraform. */
export function addChange(program: Command): void {
  changeCommand<{ image?: string }>(
    program
      .command("upgrade")
      .description("upgrade Milvus to another patch release, one role at a time")
      .argument("<version>", "such as v2.3.5")
      .option("--image <reference>", "image of that version, if the cluster uses your own image"),
    {
      to: ({ spec }, version, { o }) => withVersion(spec, version, o.image),
      nothing: "the cluster already runs that version",
      asks: true,
    },
  );
  changeCommand(
    program
      .command("remove-node")
      .description("drain a peer and remove it from the cluster")
      .argument("<peer>", "its name"),
    {
      to: ({ spec }, name, { cluster }) => {
        if (cluster.options.peer === name)
          throw new UsageError(`this VM is ${name}: run the command on a peer that stays`);
        refuseNeeded(spec, name);
        return withoutPeer(spec, name);
      },
      asks: true,
      after: (name) => `${name} is no longer a peer; run milvus-onprem teardown there to remove what is left`,
    },
  );
  changeCommand(
    program
      .command("migrate-pulsar")
      .description("move Pulsar and its data to another peer")
      .argument("<peer>", "name of the peer that will run it"),
    {
      to: ({ spec }, host) => {
        if (pulsarHost(spec) === undefined) throw new UsageError("no peer of this cluster runs Pulsar");
        return withPulsarOn(spec, host);
      },
      nothing: "Pulsar already runs there",
      asks: true,
    },
  );
  changeCommand<{ metricsNetwork?: string[] }>(
    program
      .command("internal-ports")
      .description("close the internal ports to all but the peers, or open them")
      .addArgument(new Argument("<state>", "open removes the firewall").choices(["closed", "open"]))
      .option(
        "--metrics-network <cidr>",
        "network that may scrape Milvus' metrics ports; repeatable",
        collect,
      ),
    {
      to: ({ spec }, state, { o }) => withInternalPorts(spec, state as "closed" | "open", o.metricsNetwork),
      asks: true,
    },
  );
}

function refuseNeeded(spec: ClusterSpec, name: string): void {
  const names = spec.peers.map((peer) => peer.name);
  if (!names.includes(name))
    throw new UsageError(
      `the cluster has no peer "${name}"${didYouMean(name, names)}; its peers are ${names.join(", ")}`,
    );
  if (pulsarHost(spec) === name)
    throw new Error(`${name} runs Pulsar: move that first (milvus-onprem migrate-pulsar PEER)`);
  if ((poolWith(spec, name)?.peers.length ?? 0) > 1)
    throw new Error(
      `${name} holds drives of a MinIO pool, whose hosts are immutable: replace it with another VM instead ` +
        `(there: milvus-onprem join HOST:PORT --replace ${name})`,
    );
}

export function addUnfinished(program: Command): void {
  const add = (name: string, description: string, to: (inForce: SpecReply) => ClusterSpec): void =>
    changeCommand(program.command(name).description(description), {
      to: (inForce) => ({ spec: to(inForce), problems: [] }),
      nothing: "there is no unfinished change, so there is nothing to do",
    });
  add("resume", "resume an unfinished cluster change", ({ spec, unfinished }) => unfinished?.spec ?? spec);
  add("rollback", "roll back an unfinished cluster change", ({ spec }) => spec);
}
