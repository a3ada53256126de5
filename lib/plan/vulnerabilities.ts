import { compareVersions } from "../cluster/compare-versions";
import { ETCD_IMAGE } from "../cluster/etcd";
import {
  VULNERABILITIES,
  type AffectedVersions,
  type Vulnerability,
} from "../cluster/families/vulnerabilities";
import { hasFirewall } from "../cluster/firewall";
import { minioOf } from "../cluster/pool";
import type { ClusterSpec, Problem } from "../cluster/spec";

interface Program {
  readonly of: Vulnerability["of"];
  readonly name: string;
  /** What to change in the program. */
  readonly path: string;
  /** Finds the version in the image's name; images that are named otherwise may contain anything. */
  readonly image: RegExp;
}

const PROGRAMS: readonly Program[] = [
  { of: "milvus", name: "Milvus", path: "version", image: /(?:^|\/)milvus:v(\d+\.\d+\.\d+)(?:-gpu)?(?:@|$)/ },
  { of: "etcd", name: "etcd", path: "images.etcd", image: ETCD_IMAGE },
  {
    of: "minio",
    name: "MinIO",
    path: "images.minio",
    image: /(?:^|\/)(?:minio|silo):(RELEASE\.[\dTZ-]+?)(?:-cpuv1)?(?:@|$)/,
  },
];

/** Warns of known security holes that matter in this cluster, once for each program; with `before`, only if the change opens one. */
export function knownVulnerabilities(spec: ClusterSpec, before?: ClusterSpec): Problem[] {
  return PROGRAMS.flatMap((program) => {
    const open = openVulnerabilities(program, spec);
    const known = before ? openVulnerabilities(program, before) : [];
    return open.every((vulnerability) => known.includes(vulnerability))
      ? []
      : [warningOf(program, spec, open)];
  });
}

function openVulnerabilities(program: Program, spec: ClusterSpec): readonly Vulnerability[] {
  const version = versionOf(program, spec);
  if (version === undefined || (program.of === "minio" && !minioOf(spec))) return [];
  const vulnerabilities = VULNERABILITIES.filter(
    ({ of, affected }) => of === program.of && affected.some(includes(version)),
  );
  return vulnerabilities.filter((vulnerability) => matters(vulnerability, spec));
}

const versionOf = ({ of, image }: Program, { images }: ClusterSpec): string | undefined =>
  image.exec(images[of])?.[1];

function matters({ matters: when, of }: Vulnerability, spec: ClusterSpec): boolean {
  const { authentication, metricsNetworks = [] } = spec.security;
  if (when === "passwords") return authentication;
  return when === "always" || !hasFirewall(spec) || (of === "milvus" && metricsNetworks.length > 0);
}

function warningOf(program: Program, spec: ClusterSpec, vulnerabilities: readonly Vulnerability[]): Problem {
  const { name, path } = program;
  const version = versionOf(program, spec)!;
  const closing = hasFirewall(spec)
    ? "remove security.metricsNetworks"
    : 'set security.internalPorts to "closed"';
  const known = vulnerabilities.map(({ id, what }) => `${what} (${id})`).join("; ");
  const fixes = vulnerabilities.flatMap(({ affected }) => affected.find(includes(version))?.fixedIn ?? []);
  const newest = fixes.sort(compareVersions).at(-1);
  const advice = [
    ...(newest === undefined ? [] : [`use ${newest} or newer`]),
    ...(vulnerabilities.some((vulnerability) => vulnerability.matters === "open ports") ? [closing] : []),
  ].join(", and ");
  const message = `${name} ${version} has known vulnerabilities: ${known}. To fix them, ${advice}`;
  return { severity: "warning", path, message, lasting: true };
}

const includes =
  (version: string) =>
  ({ from, fixedIn, through }: AffectedVersions): boolean =>
    compareVersions(from, version) <= 0 &&
    (fixedIn === undefined || compareVersions(version, fixedIn) < 0) &&
    (through === undefined || compareVersions(version, through) <= 0);
