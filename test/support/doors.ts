import * as http from "node:http";
import * as https from "node:https";
import { Client, status as codes, credentials, Metadata } from "@grpc/grpc-js";
import { hostPort } from "../../lib/cluster/host";
import { portsOf } from "../../lib/cluster/ports";
import type { ClusterSpec, MinioStorage, PeerSpec, PulsarSingletonQueue } from "../../lib/cluster/spec";
import { keys } from "../../lib/daemon/store/keys";
import { EtcdAdapter } from "../../lib/etcd/adapter";
import { MILVUS_SESSIONS } from "../../lib/milvus/sessions";
import { MinioClient, type MinioCredentials } from "../../lib/minio/client";
import type { CertifiedKey } from "../../lib/pki";
import { HttpClient } from "../../lib/util/http";
import type { ApiRoute } from "./access-table";

/** Credentials with which somebody tries to get access. */
export interface Shown {
  readonly papers?: CertifiedKey;
  /** Token for daemons and Pulsar. */
  readonly token?: string;
  /** Whether daemons recognise the token, and respond with 403 to what it may not do. */
  readonly readOnly?: boolean;
  readonly minio?: MinioCredentials;
  /** Password of Milvus' user root. */
  readonly password?: string;
}

/** All roles of Milvus have this call. A role answers it even if it is meant for another service. */
const ROLES = ["rootcoord.RootCoord", "query.QueryCoord", "data.DataCoord", "index.IndexNode"]
  .concat("query.QueryNode", "data.DataNode", "proxy.Proxy")
  .map((name) => `/milvus.proto.${name}/GetComponentStates`);
const COLLECTIONS = "/milvus.proto.milvus.MilvusService/ShowCollections";
const ANSWER_MS = 20_000;

export interface DoorsOptions {
  readonly spec: ClusterSpec;
  readonly clusterId: string;
  readonly caPem: string;
  /** A certificate that the cluster's CA has not signed, for those who have no valid one. */
  readonly stranger: CertifiedKey;
}

/** All ports of one peer and of Pulsar's host. Each method returns what it gives access to, in the words of docs/concepts/security.md. */
export class Doors {
  /** Ports that were tried. */
  readonly tried = new Set<number>();
  private readonly peer: PeerSpec;

  constructor(private readonly options: DoorsOptions) {
    this.peer = options.spec.peers[0]!;
  }

  /** As the daemon itself lists them. */
  async routes(): Promise<ApiRoute[]> {
    const { certPem: cert, keyPem: key } = this.options.stranger;
    const url = `https://${this.at(this.options.spec.ports.daemon)}/openapi.json`;
    const { body } = await new HttpClient({ ca: this.options.caPem, cert, key }).get(url, ANSWER_MS);
    const { paths } = JSON.parse(body) as { paths: Record<string, object> };
    return Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => ({ method, path })),
    );
  }

  /** Whether a daemon allows a route. Nothing is changed: requests that would change something have a content type that it refuses. */
  async daemon(shown: Shown, { method, path }: ApiRoute): Promise<boolean> {
    const url = `https://${this.at(this.options.spec.ports.daemon)}${path.replace(/\{\w+\}/g, "x")}`;
    const status = await this.ask(url, shown, method.toUpperCase());
    if (status === undefined) throw new Error(`${method} ${path}: no answer`);
    return ![401, 429, ...(shown.readOnly ? [403] : [])].includes(status);
  }

  async etcd({ papers = this.options.stranger }: Shown): Promise<string> {
    const { ports } = this.options.spec;
    const url = `https://${this.at(ports.etcdClient)}`;
    const tls = { ca: this.options.caPem, cert: papers.certPem, key: papers.keyPem };
    const store = new EtcdAdapter({
      members: [{ name: this.peer.name, url }],
      tls,
      callTimeoutMs: ANSWER_MS,
    });
    const opens = (key: string): Promise<boolean> =>
      store.get(key).then(
        () => true,
        () => false,
      );
    try {
      if (await opens(keys(this.options.clusterId).spec)) return "all";
      if (await opens(`${MILVUS_SESSIONS}version`)) return "Milvus' keys";
    } finally {
      store.close();
    }
    const member = await this.ask(`https://${this.at(ports.etcdPeer)}/members`, { papers });
    return member === 200 ? "members' port" : "—";
  }

  async MinIO({ papers = this.options.stranger, minio }: Shown): Promise<string> {
    const { spec, caPem } = this.options;
    const storage = spec.storage as MinioStorage;
    const tls = new HttpClient({ ca: caPem, cert: papers.certPem, key: papers.keyPem });
    const nobody = { accessKey: "nobody", secretKey: "of this name" };
    const client = new MinioClient(tls, { ...spec, storage }, minio ?? nobody);
    this.at(spec.ports.minio);
    const opens = async (path: string): Promise<boolean> =>
      (await client.send(this.peer.name, { method: "GET", path })).status === 200;
    if (await opens("/minio/admin/v3/info")) return "all";
    return (await opens(`/${storage.bucket}/?max-keys=1`)) ? "its bucket" : "—";
  }

  async Milvus({ password }: Shown): Promise<string> {
    const { ports } = this.options.spec;
    const who = new Metadata();
    if (password !== undefined) who.set("authorization", Buffer.from(`root:${password}`).toString("base64"));
    const doors = [ports.lb, ports.milvus].map((port) => call(this.at(port), COLLECTIONS, who));
    return (await Promise.all(doors)).every((open) => open) ? "all" : "—";
  }

  /** Ports that are open between Milvus' roles without a credential. */
  async roles(): Promise<string> {
    const { spec } = this.options;
    const uses = portsOf(spec, this.peer.name).filter(({ owner }) => owner.startsWith("Milvus"));
    const closed: number[] = [];
    for (const { port, owner } of uses.filter((use) => use.port !== spec.ports.milvus)) {
      const at = this.at(port);
      const open = owner.endsWith("(metrics)")
        ? (await this.ask(`http://${at}/metrics`, {})) === 200
        : (await Promise.all(ROLES.map((name) => call(at, name)))).includes(true);
      if (!open) closed.push(port);
    }
    return closed.length === 0 ? "ports of its roles" : `not ${closed.join()}`;
  }

  async Pulsar(shown: Shown): Promise<string> {
    const { spec } = this.options;
    const { host } = spec.queue as PulsarSingletonQueue;
    const { address } = spec.peers.find(({ name }) => name === host)!;
    const url = `https://${this.at(spec.ports.pulsarHttp, address)}/admin/v2/clusters`;
    return (await this.ask(url, shown)) === 200 ? "all" : "—";
  }

  private at(port: number, address = this.peer.address): string {
    this.tried.add(port);
    return hostPort(address, port);
  }

  /** Status code of the answer; undefined if there is none. */
  private ask(url: string, { papers, token }: Shown, method = "GET"): Promise<number | undefined> {
    const headers = {
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(method !== "GET" && { "content-type": "application/none" }),
    };
    const tls = { ca: this.options.caPem, cert: papers?.certPem, key: papers?.keyPem };
    const o = { method, headers, agent: false, signal: AbortSignal.timeout(ANSWER_MS), ...tls };
    return new Promise((resolve) => {
      const request = (url.startsWith("https:") ? https : http).request(url, o, (answer) => {
        resolve(answer.statusCode);
        answer.destroy();
      });
      request.on("error", () => resolve(undefined));
      request.end(method === "GET" ? undefined : "x");
    });
  }
}

/** Whether a call of Milvus' API works with an empty request. */
function call(address: string, method: string, who = new Metadata()): Promise<boolean> {
  const client = new Client(address, credentials.createInsecure());
  const same = (bytes: Buffer): Buffer => bytes;
  const deadline = Date.now() + ANSWER_MS;
  return new Promise((resolve) => {
    client.makeUnaryRequest(method, same, same, Buffer.alloc(0), who, { deadline }, (error) => {
      client.close();
      resolve((error?.code ?? codes.OK) === codes.OK);
    });
  });
}
