import type { Duplex, Readable } from "node:stream";
import type { Kind } from "../cluster/schema/objects";
import type { Call } from "./exchange";
import { followJobLog } from "./job-log";
import { APPLY_OBJECT_MS, type ObjectChange, type ObjectQuery, type ObjectReply } from "./objects";
import type { ConsoleCode, HostReply, ReadTokenReply } from "./observability";
import { RescueClient } from "./rescue";
import { isPinned } from "./token";
import { Transport, type OpenAnswer, type TransportOptions } from "./transport";
import type * as wire from "./wire";

export { DaemonError, DaemonUnreachableError } from "./transport";

interface DaemonClientOptions extends TransportOptions {
  /** Certificate of the cluster's CA (PEM), the only one that is trusted. */
  readonly caPem: string;
  /** Name (or IP address) that the daemon's certificate must have. Errors use it, too. */
  readonly servername: string;
  /** Bearer token; give this, or a client certificate. */
  readonly token?: string;
  /** Client certificate and key (PEM) signed by the cluster CA. */
  readonly cert?: string;
  readonly key?: string;
  /** Milliseconds for a quick request. Slow ones such as a teardown get at least 300 000. @default 15000 */
  readonly timeoutMs?: number;
}

interface JobFilter {
  readonly state?: wire.JobState;
  readonly type?: string;
  /** Jobs on a page. */
  readonly limit?: number;
  /** `next` of the page before. */
  readonly after?: string;
}

const QUICK_MS = 15_000;
const LONG_MS = 300_000;
/** For the largest file of a backup over a slow line. A daemon that is gone is noticed much earlier. */
const UPLOAD_MS = 3_600_000;

/** Client of one daemon. Each request has its own connection, so a client needs no closing. */
export class DaemonClient {
  private readonly transport: Transport;
  /** Repairs etcd itself. */
  readonly rescue: RescueClient;

  constructor(private readonly options: DaemonClientOptions) {
    this.transport = new Transport(options);
    this.rescue = new RescueClient(this.transport, this.longMs());
  }

  readonly jobs = {
    /** Returns the new job, or the one that was submitted with the same idempotency key before. */
    submit: (request: wire.JobRequest): Promise<wire.Job> => this.json("POST", "/jobs", request),
    /** Newest first. */
    list: (filter: JobFilter = {}): Promise<wire.JobPage> => this.json("GET", `/jobs${query({ ...filter })}`),
    get: (id: string): Promise<wire.Job> => this.json("GET", `/jobs/${encodeURIComponent(id)}`),
    /** The job stops at its next safe point, so the returned one may still run. */
    cancel: (id: string): Promise<wire.Job> => this.json("POST", `/jobs/${encodeURIComponent(id)}/cancel`),
    types: (): Promise<wire.JobTypeReply> => this.json("GET", "/jobs/types"),
  };

  readonly backups = {
    list: (): Promise<wire.BackupList> => this.json("GET", "/backups", undefined, this.longMs()),
    get: (name: string): Promise<wire.BackupReply> =>
      this.json("GET", `/backups/${encodeURIComponent(name)}`, undefined, this.longMs()),
    /** The file itself; the caller closes it. */
    open: (name: string, path: string, o: { allowUnencrypted?: boolean } = {}): Promise<OpenAnswer> =>
      this.transport.open({ method: "GET", path: fileOf(name, path) + query(o) }, this.longMs()),
    /** Reserves the name for a backup that is about to be uploaded. */
    begin: (name: string): Promise<void> =>
      this.json("POST", `/backups/${encodeURIComponent(name)}/import`, undefined, this.longMs()),
    put: (name: string, path: string, content: Call["content"]): Promise<wire.BackupFile> =>
      this.sent<wire.BackupFile>(name, path, content),
  };

  readonly objects = {
    read: <K extends Kind>(kind: K, query: ObjectQuery<K>): Promise<ObjectReply<K>> =>
      this.json("POST", `/objects/${kind}/read`, query),
    apply: <K extends Kind>(kind: K, change: ObjectChange<K>): Promise<ObjectReply<K>> =>
      this.json("POST", `/objects/${kind}/apply`, change, APPLY_OBJECT_MS),
    drop: <K extends Kind>(kind: K, query: ObjectQuery<K>): Promise<void> =>
      this.json("POST", `/objects/${kind}/drop`, query, this.longMs()),
  };

  readonly images = {
    /** Whether this peer can give another one an image. */
    look: (reference: string): Promise<wire.ImageReply> => this.json("GET", `/images${query({ reference })}`),
    /** The image, for `docker load`. The caller closes the answer. Packing a large image takes a while. */
    open: (reference: string, signal?: AbortSignal): Promise<OpenAnswer> =>
      this.transport.open(
        { method: "GET", path: `/images/archive${query({ reference })}` },
        this.longMs(),
        signal,
      ),
  };

  /** Whether the daemon answers at all, even with an error. */
  answers(): Promise<boolean> {
    return this.transport.answers();
  }

  health(): Promise<wire.HealthReply> {
    return this.json("GET", "/health");
  }

  version(): Promise<wire.VersionReply> {
    return this.json("GET", "/version");
  }

  /** Only for other daemons. */
  records(): Promise<wire.RecordsReply> {
    return this.json("GET", "/internal/records");
  }

  ca(): Promise<wire.CaReply> {
    return this.json("GET", "/ca");
  }

  /** Starts or continues forming the cluster, and returns at once. */
  form(request: wire.FormRequest): Promise<wire.FormProgress> {
    // Looking for a backup may take many requests to a distant store.
    const ms = request.restoreFrom === undefined ? undefined : this.longMs();
    return this.json("POST", "/form", request, ms);
  }

  formProgress(): Promise<wire.FormProgress> {
    return this.json("GET", "/form");
  }

  /** What a VM needs to know before it joins. */
  joinTerms(): Promise<wire.JoinTerms> {
    return this.json("GET", "/join");
  }

  join(request: wire.JoinRequest): Promise<wire.JoinReply> {
    return this.json("POST", "/join", request);
  }

  /** Asks the leader to add this VM to a formed cluster. Returns the job. */
  takePlace(request: wire.PlaceRequest): Promise<wire.Job> {
    return this.json("POST", "/join/place", request);
  }

  joinToken(request: wire.JoinTokenRequest): Promise<wire.JoinTokenReply> {
    return this.json("POST", "/join/token", request);
  }

  /** Status of the cluster; with `localOnly`, only of this peer. */
  status(o: { localOnly?: boolean } = {}): Promise<wire.StatusReply> {
    return this.json("GET", o.localOnly ? "/status?local=true" : "/status");
  }

  leader(): Promise<wire.LeaderReply> {
    return this.json("GET", "/leader");
  }

  /** Resolves once the leader has handed over. */
  stepDown(): Promise<void> {
    return this.json("POST", "/leader/step-down");
  }

  spec(o: { linearizable?: boolean } = {}): Promise<wire.SpecReply> {
    return this.json("GET", `/spec${query({ linearizable: o.linearizable })}`);
  }

  /** Drift in the whole cluster; with `localOnly`, only on this peer. */
  drift(o: { localOnly?: boolean } = {}): Promise<wire.DriftReply> {
    return this.json("GET", o.localOnly ? "/drift?local=true" : "/drift");
  }

  /** Automatic actions of all peers; with `localOnly`, only of this one. */
  events(o: { localOnly?: boolean } = {}): Promise<wire.EventsReply> {
    return this.json("GET", `/events${query({ local: o.localOnly })}`);
  }

  pause(reason?: string): Promise<wire.Pause> {
    return this.json("POST", "/pause", { reason });
  }

  unpause(): Promise<void> {
    return this.json("POST", "/unpause");
  }

  loaded(): Promise<wire.LoadedReply> {
    return this.json("GET", "/loaded");
  }

  consoleCode(readOnly?: boolean): Promise<ConsoleCode> {
    return this.json("POST", "/console/codes", { readOnly });
  }

  readToken(validSeconds?: number): Promise<ReadTokenReply> {
    return this.json("POST", "/read-token", { validSeconds });
  }

  host(peer?: string): Promise<HostReply> {
    return this.json("GET", `/host${query({ peer })}`);
  }

  /** In Prometheus' text format. */
  metrics(): Promise<string> {
    return this.transport.text({ method: "GET", path: "/metrics" }, this.quickMs());
  }

  /** A component's log as text; with `follow`, until the signal fires or the stream is destroyed. */
  async logs(
    component: string,
    o: { peer?: string; tail?: number; sinceSeconds?: number; follow?: boolean; signal?: AbortSignal } = {},
  ): Promise<Readable> {
    const { signal, ...given } = o;
    const path = `/logs/${encodeURIComponent(component)}${query(given)}`;
    const { body, close } = await this.transport.open({ method: "GET", path }, this.quickMs(), signal);
    return body.once("close", close);
  }

  /** Lines of a job's log after a sequence number, as they come. Returns the job when it has ended. */
  jobLog(id: string, after = 0, signal?: AbortSignal): AsyncGenerator<wire.JobLogLine, wire.Job> {
    const open = (seen: number): Promise<OpenAnswer> => this.openJobLog(id, seen, signal);
    return followJobLog({ open, signal: signal ?? this.options.signal }, after);
  }

  /** The event stream itself, for callers that continue it through other peers. */
  openJobLog(id: string, seen: number, signal?: AbortSignal): Promise<OpenAnswer> {
    const path = `/jobs/${encodeURIComponent(id)}/log`;
    const headers = { accept: "text/event-stream", "last-event-id": String(seen) };
    return this.transport.open({ method: "GET", path, headers }, this.quickMs(), signal);
  }

  /** When this peer's certificates expire, and requests to renew them. */
  certificates(): Promise<wire.CertificateRequests> {
    return this.json("GET", "/certificates");
  }

  renewCertificates(renewed: wire.RenewedCertificates): Promise<void> {
    return this.json("PUT", "/certificates", renewed);
  }

  /** Stores new secrets on the leader for a change that will introduce them. */
  stage(secrets: wire.StagedSecrets): Promise<void> {
    return this.json("POST", "/secrets", secrets);
  }

  /** Resolves when the containers have started. They may need longer to be healthy. */
  repair(request: wire.RepairRequest): Promise<wire.RepairReply> {
    return this.json("POST", "/repair", request, this.longMs());
  }

  teardown(request: wire.TeardownRequest): Promise<void> {
    return this.json("POST", "/teardown", request, this.longMs());
  }

  private quickMs(): number {
    return this.options.timeoutMs ?? QUICK_MS;
  }

  private longMs(): number {
    return Math.max(this.quickMs(), LONG_MS);
  }

  private async sent<T>(name: string, path: string, content: Call["content"]): Promise<T> {
    const call = { method: "PUT", path: fileOf(name, path), content };
    return parse<T>(
      await this.transport.text(call, UPLOAD_MS),
      `${this.options.servername}: PUT ${call.path}`,
    );
  }

  private async json<T>(method: string, path: string, body?: unknown, ms = this.quickMs()): Promise<T> {
    const text = await this.transport.text({ method, path, body }, ms);
    return parse<T>(text, `${this.options.servername}: ${method} ${path}`);
  }
}

function fileOf(name: string, path: string): string {
  return `/backups/${encodeURIComponent(name)}/files/${encodeURIComponent(path)}`;
}

function parse<T>(text: string, what: string): T {
  try {
    return (text === "" ? undefined : JSON.parse(text)) as T;
  } catch {
    throw new Error(`${what}: the response is not JSON; does something else listen on this port?`);
  }
}

function query(members: Readonly<Record<string, string | number | boolean | undefined>>): string {
  const given = Object.entries(members).filter(([, v]) => v !== undefined && v !== false);
  const search = new URLSearchParams(
    given.map(([name, value]): [string, string] => [name, String(value)]),
  ).toString();
  return search && `?${search}`;
}

interface FirstContactOptions {
  /** Opens a raw TCP stream to the daemon. */
  readonly connect: () => Promise<Duplex>;
  /** Its pin must match the CA. The token itself is not sent. */
  readonly token: string;
  /** How errors name the daemon. */
  readonly peer: string;
  /** @default 15000 */
  readonly timeoutMs?: number;
}

/**
 * Gets the certificate of the cluster's CA from a daemon that nothing is known about yet. It is trusted only if it matches the pin in the
 * token. Throws if it doesn't, and if the token is malformed.
 */
export async function firstContact(o: FirstContactOptions): Promise<string> {
  const transport = new Transport({ connect: o.connect, servername: o.peer });
  const text = await transport.text({ method: "GET", path: "/ca" }, o.timeoutMs ?? QUICK_MS);
  const { certPem } = JSON.parse(text) as wire.CaReply;
  if (isPinned(o.token, certPem)) return certPem;
  throw new Error(
    `${o.peer}: its CA is not the one that the token was issued for: this is another cluster, or a man-in-the-middle attack. ` +
      "Nothing was sent there; check the address and the token",
  );
}
