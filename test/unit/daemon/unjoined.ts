import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { Daemon } from "../../../lib/daemon/daemon";
import { HttpClient } from "../../../lib/util/http";
import { Redactor } from "../../../lib/util/redact";
import { createCa, issuePeerCert } from "../../../lib/pki";
import { FakeHost, identityOf, MemoryLog, NO_IMAGES, specOf } from "./support";

/** The daemon of a peer that belongs to no cluster, with its files in a directory. */
export async function unjoined(path: string): Promise<Daemon> {
  const ca = await createCa("vectors");
  const own = await issuePeerCert(ca, { name: "peer-1", address: "127.0.0.1", days: 1 });
  const tls = { ca: ca.certPem, cert: own.certPem, key: own.keyPem };
  await mkdir(join(path, "daemon"), { recursive: true });
  return Daemon.open({
    config: { identity: { ...identityOf(path), address: "127.0.0.1" }, tls, configDir: path, runDir: path },
    host: {
      ...new FakeHost(path).adapters(specOf(path)),
      imageOffer: NO_IMAGES,
      pollingHttp: new HttpClient(),
    },
    redactor: new Redactor(),
    log: new MemoryLog().log,
  });
}
