import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClientConfig, MilvusClient } from "@zilliz/milvus2-sdk-node";
import { buildAll, imageOf } from "../../lab/build";
import { recipe } from "../../lab/images/catalogue";
import { docker, tryRun } from "../../lab/run";
import type { MilvusAccess } from "../../lib/backups/portable/context";
import { connectMilvus, type ClientLimits } from "../../lib/milvus/client";
import { createCa, issuePeerCert } from "../../lib/pki";
import { eventually } from "./eventually";
import { freePort } from "./free-port";

const MILVUS = recipe("milvus-2.3.5");
export const PASSWORD = "Milvus";

/** The roles have the ports of the image's own file. A queue, an etcd and a store are in the same process. */
const config = (tlsMode: number): string => `
rootCoord: { port: 53100 }
proxy: { port: 19530, internalPort: 19529, http: { enabled: ${tlsMode === 0} } }
queryCoord: { port: 19531 }
queryNode: { port: 21123 }
dataCoord: { port: 13333 }
dataNode: { port: 21124 }
indexNode: { port: 21121 }
common: { storageType: local, security: { authorizationEnabled: true, tlsMode: ${tlsMode} } }
tls: { serverPemPath: /tls/tls.crt, serverKeyPath: /tls/tls.key, caPemPath: /tls/ca.crt }
etcd: { use: { embed: true }, data: { dir: /var/lib/milvus/etcd }, config: { path: /milvus/configs/etcd.yaml } }
localStorage: { path: /var/lib/milvus/data }
rocksmq: { path: /var/lib/milvus/rocksmq }
mq: { type: rocksmq }
`;
const ETCD =
  "{ listen-client-urls: 'http://127.0.0.1:2379', advertise-client-urls: 'http://127.0.0.1:2379' }\n";

/** The real Milvus 2.3.5 in a single container, on a loopback port. */
export class StandaloneMilvus implements MilvusAccess {
  private constructor(
    private readonly name: string,
    private readonly dir: string,
    readonly address: string,
    readonly tls: ClientConfig["tls"],
  ) {}

  /** `tlsMode`: 1 is TLS, 2 is mutual TLS. */
  static async start({ tlsMode = 0 } = {}): Promise<StandaloneMilvus> {
    await buildAll([MILVUS]);
    const dir = await mkdtemp(join(tmpdir(), "milvus-onprem-standalone-"));
    const tls = tlsMode === 0 ? undefined : await writeCertificates(dir);
    await writeFile(join(dir, "milvus.yaml"), config(tlsMode));
    await writeFile(join(dir, "etcd.yaml"), ETCD);
    const port = await freePort();
    const milvus = new StandaloneMilvus(`standalone-milvus-${port}`, dir, `127.0.0.1:${port}`, tls);
    const mount = (file: string): string[] => ["-v", `${join(dir, file)}:/milvus/configs/${file}:ro`];
    await docker(
      ...["run", "-d", "--name", milvus.name, "-p", `${milvus.address}:19530`],
      ...["-e", "ETCD_USE_EMBED=true", "-e", "DEPLOY_MODE=STANDALONE", ...mount("milvus.yaml")],
      ...["-v", `${dir}:/tls:ro`],
      ...[...mount("etcd.yaml"), imageOf(MILVUS), "milvus", "run", "standalone"],
    );
    try {
      await eventually("root can log in to Milvus", 60_000, () => milvus.letsRootIn());
    } catch (error) {
      await milvus.stop();
      throw error;
    }
    return milvus;
  }

  open(limits?: ClientLimits): Promise<MilvusClient> {
    return connectMilvus(
      { address: this.address, username: "root", password: PASSWORD, tls: this.tls, timeout: 15_000 },
      limits,
    );
  }

  async stop(): Promise<void> {
    await tryRun("docker", ["rm", "-f", "-v", this.name]);
    await rm(this.dir, { recursive: true, force: true });
  }

  private async letsRootIn(): Promise<boolean> {
    const client = await this.open();
    try {
      return (await client.listUsers()).status.error_code === "Success";
    } finally {
      await client.closeConnection();
    }
  }
}

/** The server and its clients share one certificate. */
async function writeCertificates(dir: string): Promise<ClientConfig["tls"]> {
  const ca = await createCa("standalone");
  const { certPem, keyPem } = await issuePeerCert(ca, { name: "milvus", address: "127.0.0.1" });
  const write = (name: string, pem: string): Promise<string> =>
    writeFile(join(dir, name), pem, { mode: 0o600 }).then(() => join(dir, name));
  return {
    rootCertPath: await write("ca.crt", ca.certPem),
    certChainPath: await write("tls.crt", certPem),
    privateKeyPath: await write("tls.key", keyPem),
    serverName: "milvus",
  };
}
