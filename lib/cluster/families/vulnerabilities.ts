/**
 * A known security hole that matters in a cluster. Plans warn of it, and docs/reference/milvus-versions.md lists it. Add an advisory only with its
 * source, and only for versions that it names.
 */
export interface Vulnerability {
  readonly id: string;
  readonly of: "milvus" | "etcd" | "minio";
  /** Who can do what, e.g. "whoever reaches MinIO can read its root password". */
  readonly what: string;
  /** `passwords`: only if Milvus asks for them. `open ports`: only if others than the peers can reach internal ports. */
  readonly matters: "always" | "passwords" | "open ports";
  readonly affected: readonly AffectedVersions[];
  readonly source: string;
}

/** `through` is the last affected version, if the advisory names no version with a fix. */
export interface AffectedVersions {
  readonly from: string;
  readonly fixedIn?: string;
  readonly through?: string;
}

export const VULNERABILITIES: readonly Vulnerability[] = [
  {
    id: "CVE-2025-64513",
    of: "milvus",
    what: "anyone who can reach Milvus can do everything without a password",
    matters: "passwords",
    affected: [
      { from: "2.3.0", fixedIn: "2.4.24" },
      { from: "2.5.0", fixedIn: "2.5.21" },
      { from: "2.6.0", fixedIn: "2.6.5" },
    ],
    source: "https://github.com/advisories/GHSA-mhjq-8c7m-3f7p",
  },
  {
    id: "CVE-2026-26190",
    of: "milvus",
    what: "anyone who can reach a Milvus metrics port can read and change all data",
    matters: "open ports",
    affected: [
      { from: "2.3.0", fixedIn: "2.5.27" },
      { from: "2.6.0", fixedIn: "2.6.10" },
    ],
    source: "https://github.com/advisories/GHSA-7ppg-37fh-vcr6",
  },
  {
    id: "CVE-2026-69111",
    of: "milvus",
    what: "anyone who can reach a Milvus metrics port can stop it",
    matters: "open ports",
    affected: [
      { from: "2.3.0", through: "2.6.22" },
      { from: "3.0.0", through: "3.0.0" },
    ],
    source: "https://nvd.nist.gov/vuln/detail/CVE-2026-69111",
  },
  {
    id: "CVE-2026-33343",
    of: "etcd",
    what: "anyone with Milvus' certificate can read and change all keys",
    matters: "always",
    affected: [
      { from: "3.5.0", fixedIn: "3.5.28" },
      { from: "3.6.0", fixedIn: "3.6.9" },
    ],
    source: "https://github.com/etcd-io/etcd/security/advisories/GHSA-rfx7-8w68-q57q",
  },
  {
    id: "CVE-2026-33413",
    of: "etcd",
    what: "anyone with Milvus' certificate can block all writes",
    matters: "always",
    affected: [
      { from: "3.5.0", fixedIn: "3.5.28" },
      { from: "3.6.0", fixedIn: "3.6.9" },
    ],
    source: "https://github.com/etcd-io/etcd/security/advisories/GHSA-q8m4-xhhv-38mg",
  },
  {
    id: "CVE-2026-44283",
    of: "etcd",
    what: "anyone with Milvus' certificate can read more than Milvus' keys",
    matters: "always",
    affected: [
      { from: "3.5.0", fixedIn: "3.5.30" },
      { from: "3.6.0", fixedIn: "3.6.11" },
    ],
    source: "https://github.com/etcd-io/etcd/security/advisories/GHSA-x35m-3gp4-4fh5",
  },
  {
    id: "CVE-2026-73499",
    of: "etcd",
    what: "anyone with Milvus' certificate can watch more than Milvus' keys",
    matters: "always",
    affected: [
      { from: "3.5.0", fixedIn: "3.5.33" },
      { from: "3.6.0", fixedIn: "3.6.14" },
      { from: "3.7.0", fixedIn: "3.7.1" },
    ],
    source: "https://github.com/etcd-io/etcd/security/advisories/GHSA-xg4h-6gfc-h4m8",
  },
  {
    id: "CVE-2026-73500",
    of: "etcd",
    what: "anyone who can reach etcd's ports can use up its memory",
    matters: "open ports",
    affected: [
      { from: "3.5.0", fixedIn: "3.5.33" },
      { from: "3.6.0", fixedIn: "3.6.14" },
      { from: "3.7.0", fixedIn: "3.7.1" },
    ],
    source: "https://github.com/etcd-io/etcd/security/advisories/GHSA-6vch-q96h-7gc3",
  },
  {
    id: "CVE-2023-28432",
    of: "minio",
    what: "anyone who can reach MinIO can read its root password",
    matters: "open ports",
    affected: [{ from: "RELEASE.2019-12-17T23-16-33Z", fixedIn: "RELEASE.2023-03-20T20-16-18Z" }],
    source: "https://nvd.nist.gov/vuln/detail/CVE-2023-28432",
  },
  {
    id: "CVE-2024-55949",
    of: "minio",
    what: "anyone with Milvus' MinIO account can become its administrator",
    matters: "always",
    affected: [{ from: "RELEASE.2022-06-25T15-50-16Z", fixedIn: "RELEASE.2024-12-13T22-19-12Z" }],
    source: "https://github.com/advisories/GHSA-cwq8-g58r-32hg",
  },
  {
    id: "CVE-2026-40344",
    of: "minio",
    what: "anyone who can reach MinIO and knows the name of an account can write objects",
    matters: "open ports",
    affected: [{ from: "RELEASE.2023-05-18T00-05-36Z", fixedIn: "RELEASE.2026-04-11T03-20-12Z" }],
    source: "https://github.com/advisories/GHSA-9c4q-hq6p-c237",
  },
  {
    id: "CVE-2026-41145",
    of: "minio",
    what: "anyone who can reach MinIO and knows the name of an account can write objects",
    matters: "open ports",
    affected: [{ from: "RELEASE.2023-05-18T00-05-36Z", fixedIn: "RELEASE.2026-04-11T03-20-12Z" }],
    source: "https://github.com/advisories/GHSA-hv4r-mvr4-25vw",
  },
];
