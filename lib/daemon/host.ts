import { join } from "node:path";
import { backupTarget } from "../backups/stores";
import { processWorker } from "../backups/worker/parent";
import { DockerAdapter } from "../docker/adapter";
import { MilvusAdapter } from "../milvus/adapter";
import { openMilvus } from "../milvus/client";
import { HttpClient } from "../util/http";
import type { DaemonConfig } from "./config";
import { HostFirewall } from "./firewall/host-firewall";
import type { Adapters } from "./forming/step";
import { ImageCopies } from "./images/copies";
import { ImageOffer } from "./images/offer";
import { RenderedOnDisk } from "./rendered";
import { obstacleTo } from "./supervisor/virtual-ip/host-address";

/** Adapters that a peer has even before it belongs to a cluster. */
export type HostAdapters = Pick<
  Adapters,
  "docker" | "imageCopies" | "http" | "milvus" | "backups" | "files" | "firewall" | "obstacleTo"
> & {
  /** Keeps its connections open. */
  readonly pollingHttp: Adapters["http"];
  /** Gives other peers copies of its images. */
  readonly imageOffer: ImageOffer;
};

export function hostAdapters({ identity, tls, configDir }: DaemonConfig): HostAdapters {
  const renderDir = join(configDir, "rendered");
  const docker = new DockerAdapter({ renderDir });
  const imageOffer = new ImageOffer(docker.images);
  return {
    docker,
    imageOffer,
    imageCopies: new ImageCopies({ archives: docker.images, identity, tls, offer: imageOffer }),
    http: new HttpClient(tls),
    pollingHttp: new HttpClient(tls, { keepAlive: true }),
    milvus: new MilvusAdapter(),
    backups: {
      target: (spec, secrets, o) => backupTarget(spec, secrets, { ...o, caPem: tls.ca }),
      worker: processWorker({ program: process.argv[1]!, caPem: tls.ca }),
      milvus: (address, password) => ({ open: () => openMilvus(address, password) }),
      tls: () => tls,
    },
    obstacleTo,
    firewall: new HostFirewall(identity.name),
    files: new RenderedOnDisk(identity.name, renderDir, identity.dataRoot),
  };
}
