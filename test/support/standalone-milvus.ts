import { randomUUID } from "node:crypto";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ClientConfig, MilvusClient } from "@zilliz/milvus2-sdk-node";
import { buildAll, imageOf } from "../../lab/build";
import { recipe } from "../../lab/images/catalogue";
import { CACHE } from "../../lab/paths";
import { docker, tryRun } from "../../lab/run";
import type { MilvusAccess } from "../../lib/backups/portable/context";
import { connectMilvus, type ClientLimits } from "../../lib/milvus/client";
import { createCa, issuePeerCert } from "../../lib/pki";
import { eventually } from "./eventually";
import { freePort } from "./free-port";
import { SHARED_MILVUS } from "./shared-lab";
import { wipe } from "./wipe-milvus";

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
    readonly address: string,
    readonly tls: ClientConfig["tls"],
  ) {}

  /** The server that test files use one after the other, without their data. It keeps running. */
  static async shared(): Promise<StandaloneMilvus> {
    const { code, stdout } = await tryRun("docker", ["port", SHARED_MILVUS, "19530"]);
    if (code !== 0) {
      await tryRun("docker", ["rm", "-f", "-v", SHARED_MILVUS]);
      return StandaloneMilvus.start({ name: SHARED_MILVUS });
    }
    const milvus = new StandaloneMilvus(SHARED_MILVUS, stdout.trim(), undefined);
    await wipe(milvus);
    return milvus;
  }

  /** `tlsMode`: 1 is TLS, 2 is mutual TLS. */
  static async start({
    tlsMode = 0,
    name = `standalone-milvus-${randomUUID()}`,
  } = {}): Promise<StandaloneMilvus> {
    await buildAll([MILVUS]);
    const dir = join(CACHE, name);
    await mkdir(dir, { recursive: true, mode: 0o700 });
    const tls = tlsMode === 0 ? undefined : await writeCertificates(dir);
    await writeFile(join(dir, "milvus.yaml"), config(tlsMode));
    await writeFile(join(dir, "etcd.yaml"), ETCD);
    const port = await freePort();
    const milvus = new StandaloneMilvus(name, `127.0.0.1:${port}`, tls);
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
      await milvus.remove();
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

  /** Only empties the shared server. */
  async stop(): Promise<void> {
    await (this.name === SHARED_MILVUS ? wipe(this) : this.remove());
  }

  private async remove(): Promise<void> {
    await tryRun("docker", ["rm", "-f", "-v", this.name]);
    await rm(join(CACHE, this.name), { recursive: true, force: true });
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
