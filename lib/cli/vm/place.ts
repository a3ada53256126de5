import { randomUUID } from "node:crypto";
import type { Job, JoinTerms, PlaceRequest } from "../../api/wire";
import { withVm, type Place } from "../../cluster/edit";
import { hostPort } from "../../cluster/host";
import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec, CompileResult } from "../../cluster/spec";
import { Cluster } from "../cluster";
import { daemonsOf } from "../connection";
import { UsageError } from "../exit";
import { jobTo, planned, type PlannedChange } from "../jobs/change";
import { followJob } from "../jobs/follow";
import { note, type OutputFormat } from "../output";
import { retryTransient } from "../retry";
import { refusal, type AdmissionClient } from "./admission-client";

export interface PlaceOptions {
  /** Name of the peer that this VM replaces, because its own VM is lost. */
  readonly replace?: string;
  /** Peer where Pulsar starts empty, if the lost VM ran it. */
  readonly pulsarHost?: string;
  /** Number of drives, if this VM brings a MinIO pool of its own. */
  readonly ownPool?: number;
}

/** How this VM joins a formed cluster. */
export interface ComingPlace {
  readonly admission: AdmissionClient;
  readonly cluster: Cluster;
  readonly request: PlaceRequest;
  readonly change: PlannedChange;
  /** The job that is already adding this VM, if an earlier join was interrupted. Don't restart the VM's daemon: the job needs it. */
  readonly job?: Job;
}

/** Plans the change with which this VM joins. Throws all reasons why it can't, before anything is changed. */
export async function comingPlace(
  admission: AdmissionClient,
  terms: JoinTerms,
  { self, o }: { readonly self: Required<Place>; readonly o: PlaceOptions },
): Promise<ComingPlace> {
  refusePlace(terms, self.name, o);
  const { name, address, instance } = self;
  const request = { name, address, instance, drives: o.ownPool, pulsarHost: o.pulsarHost };
  const cluster = clusterOf(admission, terms);
  const change = await planned(cluster, ({ spec }) => withPlace(spec, request));
  return { admission, cluster, request, change, job: await jobTo(cluster, change.to) };
}

/** Makes the leader add this VM, and follows the job. The VM's daemon must be running. */
export async function takePlace(
  { admission, cluster, request, job }: ComingPlace,
  output: OutputFormat,
): Promise<Job> {
  const refused = async (error: unknown): Promise<never> => {
    throw await refusal(error, admission, "then continue with --resume");
  };
  const taking = job ?? (await submit(cluster, request).catch(refused));
  const ended = await followJob(cluster, taking, { quiet: output === "json" });
  if (ended.state !== "succeeded")
    note("continue with the same command and --resume, or undo it on a peer: milvus-onprem rollback");
  return ended;
}

function submit(cluster: Cluster, request: PlaceRequest): Promise<Job> {
  const idempotencyKey = randomUUID();
  return retryTransient(() => cluster.ask((client) => client.takePlace({ ...request, idempotencyKey })));
}

/** Connects through any of its peers. */
function clusterOf({ caPem, endpoint, token }: AdmissionClient, terms: JoinTerms): Cluster {
  const others = terms.peers.map(({ address }) => hostPort(address, terms.daemonPort));
  const endpoints = [...new Set([endpoint, ...others])];
  const daemons = daemonsOf({ endpoints, caCertPem: caPem, token });
  return new Cluster({ name: terms.clusterName, caPem, daemons });
}

function refusePlace({ peers, clusterName }: JoinTerms, name: string, { replace }: PlaceOptions): void {
  const holder = peers.find((peer) => peer.name === name);
  if (replace !== undefined && !holder)
    throw new UsageError(
      `--replace: ${clusterName} has no peer "${replace}"; its peers are ${peers.map((p) => p.name).join(", ")}`,
    );
  if (replace === undefined && holder)
    throw new Error(
      `name "${name}" belongs to the peer at ${holder.address}; give another one with --name, or, if that VM is permanently lost, ` +
        `replace it with --replace ${name}. Nothing has been changed`,
    );
}

/** The cluster with this VM in it. */
function withPlace(spec: ClusterSpec, request: PlaceRequest): CompileResult {
  const { name } = request;
  if (pulsarHost(spec) === name && request.pulsarHost === undefined)
    throw new UsageError(
      `${name} ran Pulsar, whose data is lost with the VM: choose the peer where it starts empty with --pulsar-host`,
    );
  return withVm(spec, request);
}
