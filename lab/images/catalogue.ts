import { BASE_IMAGES } from "../../lib/host/own-image";
import defaults from "../../lib/cluster/families/images.json";

/** Versions of everything that the lab installs or builds, except for Debian packages, which follow from Debian's release. */
const versions = {
  ETCD_VERSION: defaults.etcd.tag,
  /** Only compiled on a machine without micromamba. */
  MINIO_VERSION: "v0.0.0-20250907161309-07c3a429bfed",
  NODE_VERSION: "24.16.0",
  PULSAR_VERSION: defaults.pulsar.tag,
  MAVEN_VERSION: "3.9.9",
  GRPC_TOOLS_VERSION: "1.85.1",
} as const;

export interface Recipe {
  /** Local image name: `lab/<name>`. */
  readonly name: string;
  /** Folder next to this file with a Dockerfile, and with a prepare.sh if something must be downloaded first. */
  readonly folder: string;
  readonly base?: Recipe;
  /** Environment of prepare.sh. */
  readonly env: Readonly<Record<string, string>>;
  /** Compiles for minutes. Such recipes are built one after the other. */
  readonly heavy?: boolean;
  /** Names in the lab's registry: those of the official image, without a registry. */
  readonly published?: readonly string[];
  /** The official image, which is used if it can be pulled. */
  readonly official?: string;
}

const pick = (...names: (keyof typeof versions)[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, versions[name]]));

export const base: Recipe = { name: "base", folder: "base", env: { DEBIAN_SUITE: "bookworm" } };
const base13: Recipe = { name: "base-13", folder: "base", env: { DEBIAN_SUITE: "trixie" } };

function vmsOn(debian: Recipe, name: string): Record<"noDocker" | "docker", Recipe> {
  const noDocker = { name: `${name}-nodocker`, folder: "vm-nodocker", base: debian, env: {} };
  return { noDocker, docker: { name, folder: "vm", base: noDocker, env: {} } };
}

/** By Debian release. */
export const VMS = { 12: vmsOn(base, "vm"), 13: vmsOn(base13, "vm-13") } as const;

export const registry: Recipe = { name: "registry", folder: "registry", base, env: {} };

const node: Recipe = {
  name: "node",
  folder: "node",
  base: base13,
  env: pick("NODE_VERSION"),
  official: BASE_IMAGES.NODE,
};

/** With its compose plugin. */
export const dockerCli: Recipe = {
  name: "docker-cli",
  folder: "docker-cli",
  base,
  env: {},
  official: BASE_IMAGES.DOCKER,
};

/** Base images of the daemon's image. */
export const DAEMON_BASES: Readonly<Record<keyof typeof BASE_IMAGES, Recipe>> = {
  NODE: node,
  DOCKER: dockerCli,
};

const milvus = (version: string): Recipe => ({
  name: `milvus-${version}`,
  folder: "milvus",
  base,
  env: { MILVUS_VERSION: version },
  published: [`milvusdb/milvus:v${version}`],
  official: `milvusdb/milvus:v${version}`,
});

const milvusStandInPackages: Recipe = {
  name: "milvus-standin-packages",
  folder: "milvus-standin-packages",
  base,
  env: pick("GRPC_TOOLS_VERSION"),
};

/** A STAND-IN with the name of Milvus' image, because package registries have no program of Milvus after 2.3.5. */
const milvusStandIn = (version: string): Recipe => ({
  name: `milvus-standin-${version}`,
  folder: "milvus-standin",
  base: milvusStandInPackages,
  env: { MILVUS_VERSION: version },
  published: [`milvusdb/milvus:v${version}`],
});

const etcdOf = (name: string, version: string): Recipe => ({
  name,
  folder: "etcd",
  env: { ETCD_VERSION: version },
  heavy: true,
  published: [`coreos/etcd:${version}`],
  official: `quay.io/coreos/etcd:${version}`,
});

const etcd = etcdOf("etcd", versions.ETCD_VERSION);

/** Upstream MinIO under the given program name: a release from conda-forge, or a build from source that reports `release`. */
const minioAs = (program: "minio" | "silo", release: string, conda: string): Recipe => ({
  name: program,
  folder: "minio",
  base,
  env: { PROGRAM: program, RELEASE: release, CONDA_VERSION: conda, ...pick("MINIO_VERSION") },
  heavy: true,
});

/** A STAND-IN: no package registry has Silo, so this is upstream MinIO under the names of Silo's image and program. */
const silo: Recipe = {
  ...minioAs("silo", defaults.minio.tag, "2025.01.20.14.49.07"),
  published: [`pgsty/silo:${defaults.minio.tag}`],
  official: `pgsty/silo:${defaults.minio.tag}`,
};

/** Images of clusters of release 0.1.0, for tests that upgrade them. MinIO's own image can't be pulled any more, so an older release than Silo's stand-in has its name. */
const EARLIER: readonly Recipe[] = [
  etcdOf("etcd-earlier", "v3.5.21"),
  {
    ...minioAs("minio", "RELEASE.2025-09-07T16-13-09Z", "2024.12.18.13.15.44"),
    published: ["minio/minio:RELEASE.2025-09-07T16-13-09Z"],
  },
];

const nginx: Recipe = {
  name: "nginx",
  folder: "nginx",
  base,
  env: {},
  published: ["library/nginx:1.22.1", "nginx:1.22.1"],
  official: "nginx:1.22.1",
};

const pulsar: Recipe = {
  name: "pulsar",
  folder: "pulsar",
  base,
  env: pick("PULSAR_VERSION", "MAVEN_VERSION"),
  published: [`apachepulsar/pulsar:${versions.PULSAR_VERSION}`],
  official: `apachepulsar/pulsar:${versions.PULSAR_VERSION}`,
};

/** By version. */
const MILVUS = {
  "2.3.5": milvus("2.3.5"),
  "2.3.4": milvus("2.3.4"),
  "2.3.22": milvusStandIn("2.3.22"),
  "2.4.24": milvusStandIn("2.4.24"),
  "2.5.27": milvusStandIn("2.5.27"),
  "2.6.22": milvusStandIn("2.6.22"),
  "2.6.27": milvusStandIn("2.6.27"),
  "2.6.28": milvusStandIn("2.6.28"),
  "3.0.5": milvusStandIn("3.0.5"),
} as const;

export type LabMilvus = keyof typeof MILVUS;

/** Images for clusters with these versions of Milvus. With `earlier`, also etcd and MinIO of release 0.1.0. */
export function servicesWith(versions: readonly LabMilvus[], earlier = false): readonly Recipe[] {
  const milvus = versions.map((version) => MILVUS[version]);
  return [etcd, silo, nginx, ...milvus, pulsar, ...(earlier ? EARLIER : [])];
}

/** One of the services, or the Docker CLI, by the name of its image. */
export function recipe(name: string): Recipe {
  const all = [dockerCli, ...servicesWith(Object.keys(MILVUS) as LabMilvus[])];
  const found = all.find((one) => one.name === name);
  if (!found) throw new Error(`the lab has no image ${name}`);
  return found;
}
