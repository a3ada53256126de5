/** What a VM must have. */
export interface Requirements {
  /** Directory that will hold all data. */
  readonly dataRoot: string;
  /** Mount points of drives: each needs a file system of its own. @default - none */
  readonly mountPoints?: readonly string[];
  /** Data directories outside of `dataRoot`: their parents must exist. @default - none */
  readonly dataDirs?: readonly string[];
  /** Ports on which our components will listen. */
  readonly requiredPorts: readonly number[];
  /** Address at which the other peers reach this VM. Our components listen on it. */
  readonly address?: string;
  /** "host:port" of the other peers that this VM must be able to reach. */
  readonly reachability: readonly string[];
  /** "host" or "host:port" of the registries that hold our images. @default - none */
  readonly registries?: readonly string[];
  /** Docker will be installed, so it may be missing. @default false */
  readonly installDocker?: boolean;
  /** The VM must not belong to another cluster. */
  readonly clusterId?: string;
}

const GIB = 1024;

/** "at least one of the SIMD extensions listed" (SSE4.2, AVX, AVX2, AVX-512): milvus.io/docs/prerequisite-docker.md */
export const SIMD_FLAGS = ["sse4_2", "avx", "avx2", "avx512f"];

/** "a minimum of 2 virtual CPUs (vCPUs) and 8 GB of initial memory": milvus.io/docs/prerequisite-docker.md, also "Standalone: 8G". */
export const ADVISED_CPUS = 2;
/** A VM of 8 GB reports less: firmware and kernel use some. */
export const ADVISED_MEMORY_MB = 7.4 * GIB;
/** All components of an idle peer use 0.8 GiB (measured in the lab). Twice that leaves room for one collection. */
export const MIN_MEMORY_MB = 1.6 * GIB;

/** All images of a peer unpack to 1.1 GiB (lab: small builds) and up to 3 GiB (official ones); etcd alone may grow to its quota of 4 GiB. */
export const MIN_DISK_MB = 5 * GIB;
/** Ten times the least: room for data, compaction and two versions of the images during an upgrade. */
export const ADVISED_DISK_MB = 50 * GIB;
/** Official images of one release, unpacked. */
export const MIN_DOCKER_DISK_MB = 3 * GIB;

/** Older engines' seccomp profile denies clone3, so programs with glibc 2.34 or later can't start threads (moby/moby#42680). */
export const MIN_DOCKER = "20.10.10";

/** TLS certificates and S3 signatures tolerate a few minutes, but timestamps of Pulsar and Milvus follow the clock. So this is stricter. */
export const MAX_CLOCK_OFFSET_MS = 30_000;
/** Beyond this, logs of two peers are hard to compare. Synchronised clocks differ by milliseconds. */
export const ADVISED_CLOCK_OFFSET_MS = 2_000;
