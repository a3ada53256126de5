import { BASE_IMAGES } from "../../lib/host/dockerfile";
import defaults from "../../lib/cluster/families/images.json";

/** Versions of what the lab installs or builds. */
const versions = {
  /** Debian 13's etcd and nginx. Their builds fail if the programs report other versions. */
  ETCD_VERSION: "v3.5.16",
  NGINX_VERSION: "1.26.3",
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
  /** An image from which the Dockerfile copies programs. */
  readonly programs?: Recipe;
  /** Environment of prepare.sh, and arguments of the Dockerfile. */
  readonly env: Readonly<Record<string, string>>;
  /** Names in the lab's registry: those of the official image, without a registry. */
  readonly published?: readonly string[];
  /** The official image, which is used if it can be pulled. */
  readonly official?: string;
}

const pick = (...names: (keyof typeof versions)[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, versions[name]]));

export const base: Recipe = { name: "base", folder: "base", env: { DEBIAN_SUITE: "trixie" } };
const base12: Recipe = { name: "base-12", folder: "base", env: { DEBIAN_SUITE: "bookworm" } };
const programs: Recipe = { name: "programs", folder: "programs", base, env: {} };

export type Debian = 12 | 13;

export function vmRecipe(debian: Debian, hasDocker: boolean): Recipe {
  const packages = `docker.io nftables${debian === 12 ? "" : " docker-cli"}`;
  return {
    name: `vm-${debian}${hasDocker ? "" : "-nodocker"}`,
    folder: "vm",
    base: debian === 12 ? base12 : base,
    env: { DOCKER_PACKAGES: hasDocker ? packages : "" },
  };
}

export const registry: Recipe = { name: "registry", folder: "registry", base, programs, env: {} };

const node: Recipe = {
  name: "node",
  folder: "node",
  base,
  env: pick("NODE_VERSION"),
  official: BASE_IMAGES.NODE,
};

/** With its compose plugin. */
export const dockerCli: Recipe = {
  name: "docker-cli",
  folder: "docker-cli",
  base,
  programs,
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
  base: base12,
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

const etcdOf = (name: string, version: string, source: "debian" | "go"): Recipe => ({
  name,
  folder: "etcd",
  programs,
  env: { ETCD_VERSION: version, SOURCE: source },
  published: [`coreos/etcd:${version}`],
  official: `quay.io/coreos/etcd:${version}`,
});

const etcd = etcdOf("etcd", versions.ETCD_VERSION, "debian");

/** Upstream MinIO under the given program name: a release from conda-forge, or a build from source that reports `release`. */
const minioAs = (program: "minio" | "silo", release: string, conda: string): Recipe => ({
  name: program,
  folder: "minio",
  base,
  programs,
  env: { PROGRAM: program, RELEASE: release, CONDA_VERSION: conda, ...pick("MINIO_VERSION") },
});

/** A STAND-IN: no package registry has Silo, so this is upstream MinIO under the names of Silo's image and program. */
const silo: Recipe = {
  ...minioAs("silo", defaults.minio.tag, "2025.01.20.14.49.07"),
  published: [`pgsty/silo:${defaults.minio.tag}`],
  official: `pgsty/silo:${defaults.minio.tag}`,
};

/** Images of release 0.1.0, and the default etcd, to which tests upgrade them. MinIO's own image can't be pulled any more, so an older release than Silo's stand-in has its name. */
const EARLIER: readonly Recipe[] = [
  etcdOf("etcd-earlier", "v3.5.21", "go"),
  etcdOf("etcd-default", defaults.etcd.tag, "go"),
  {
    ...minioAs("minio", "RELEASE.2025-09-07T16-13-09Z", "2024.12.18.13.15.44"),
    published: ["minio/minio:RELEASE.2025-09-07T16-13-09Z"],
  },
];

const nginx: Recipe = {
  name: "nginx",
  folder: "nginx",
  base,
  programs,
  env: pick("NGINX_VERSION"),
  published: [`nginx:${versions.NGINX_VERSION}`, `library/nginx:${versions.NGINX_VERSION}`],
  official: `nginx:${versions.NGINX_VERSION}`,
};

/** A cluster in the lab has to name these images, because Debian's versions aren't the defaults. */
export const debianImages = (registry: string): Record<"etcd" | "nginx", string> => ({
  etcd: `${registry}/${etcd.published![0]}`,
  nginx: `${registry}/${nginx.published![0]}`,
});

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
