import type { PeerCertOptions } from "../../../pki";
import { DAEMON_IMAGE, DEFAULT_PORTS } from "../../../cluster/defaults";
import { DEFAULT_DATA_ROOT } from "../../../cluster/paths";
import {
  checkAddress,
  checkDataRoot,
  checkImage,
  checkName,
  checkNetwork,
  checkPort,
  checkProxyUrl,
} from "../../../cluster/validators";
import { bool, list, number, object, string, type Attributes, type Model } from "../../framework";
import { each } from "../checks";
import { sshAttribute } from "../ssh";

const fact = <const D extends string>(description: D): { computed: true; description: D } => ({
  computed: true,
  description,
});

export const peerAttributes = {
  name: string({ required: true, validate: checkName, description: "Name of the peer, a DNS label." }),
  address: string({
    required: true,
    validate: checkAddress,
    description: "IP address or host name at which clients and the other peers reach the VM.",
  }),
  ssh: sshAttribute,
  cluster_id: string({ required: true, description: "`id` of the milvus_credentials." }),
  ca_cert_pem: string({ required: true, description: "`ca_cert_pem` of the milvus_credentials." }),
  ca_key_pem: string({
    required: true,
    sensitive: true,
    description: "`ca_key_pem` of the milvus_credentials.",
  }),
  token: string({ required: true, sensitive: true, description: "`token` of the milvus_credentials." }),
  daemon_image: string({
    required: true,
    validate: checkImage,
    description: `Image of the daemon: \`${DAEMON_IMAGE}\`, which is built on the VM, with your registry in front if you have one.`,
  }),
  daemon_port: number({
    default: DEFAULT_PORTS.daemon,
    validate: checkPort,
    description: `Port of the daemon's API. Default: ${DEFAULT_PORTS.daemon}.`,
  }),
  virtual_ip: string({
    optional: true,
    validate: checkNetwork,
    description:
      "virtual_ip of the milvus_cluster, if its security.client_tls is on: the certificate that clients see is then valid for that address, too. Default: none.",
  }),
  data_root: string({
    default: DEFAULT_DATA_ROOT,
    validate: checkDataRoot,
    description: `Absolute path of the directory that holds all data, as in the milvus_cluster. Default: "${DEFAULT_DATA_ROOT}".`,
  }),
  mount_points: list("string", {
    optional: true,
    validate: each(checkDataRoot),
    description:
      "Mount points of the disks that MinIO uses on this VM, as in storage.pools of the milvus_cluster. Default: none.",
  }),
  data_dirs: list("string", {
    optional: true,
    validate: each(checkDataRoot),
    description:
      "Directories outside data_root that hold data on this VM, as in data_dirs of the milvus_cluster. Default: none.",
  }),
  install_docker: bool({
    default: false,
    description:
      "Install Docker if the VM doesn't have it: docker-ce if the VM's package repositories have it, otherwise the distribution's own package. Default: false.",
  }),
  allow_reboot: bool({
    default: false,
    description:
      "Let the daemon reboot the VM when an operator runs `milvus-onprem reboot`. Needs systemd. Default: false.",
  }),
  proxy: string({
    optional: true,
    sensitive: true,
    validate: checkProxyUrl,
    description:
      "URL of the proxy through which install_docker installs Docker, and through which that Docker pulls images. Default: none.",
  }),
  image_archive: string({
    optional: true,
    description:
      "Archive of images (of `milvus-onprem bundle` or `docker save`) on the machine that runs Terraform. It is sent to the VM over SSH and loaded there. Default: none, the VM gets its images from other peers or pulls them.",
  }),
  registry_auth: object(
    {
      username: string({ required: true, description: "Name of the user." }),
      password: string({ required: true, sensitive: true, description: "Password of the user." }),
    },
    { optional: true, description: "Login for the registry. Default: anonymous." },
  ),
  required_ports: list("number", {
    optional: true,
    description: "Ports that must be free on the VM. Checked before anything is changed. Default: none.",
  }),
  reachability: list("string", {
    optional: true,
    description:
      "`host:port` or `host:port,port` of other peers that no firewall may block for this VM. Checked before anything is changed. Default: none.",
  }),
  id: string({ computed: true, keep: true, description: "Id of the prepared VM." }),
  recorded_host_key: string({
    computed: true,
    keep: true,
    description: "SSH host key that the VM presented when it was prepared.",
  }),
  recorded_jump_host_key: string({
    computed: true,
    keep: true,
    description:
      "SSH host key that the jump host presented at the first connection; null without a jump host.",
  }),
  missing: list("string", {
    computed: true,
    keep: true,
    description: "Parts of the peer that are missing on the VM, as last seen; an apply restores them.",
  }),
  facts: object(
    {
      os: string(fact("Operating system, e.g. Debian GNU/Linux 12 (bookworm).")),
      arch: string(fact("Architecture, as `uname -m` prints it.")),
      kernel: string(fact("Kernel, as `uname -r` prints it.")),
      cpus: number(fact("Number of CPUs.")),
      memory_mb: number(fact("Memory in MiB.")),
      docker_version: string(fact("Version of the Docker engine.")),
    },
    { computed: true, keep: true, description: "Facts about the VM." },
  ),
  certificates_end: string({
    computed: true,
    keep: true,
    description: "When the first of the peer's certificates expires. The peer renews them automatically.",
  }),
  daemon_version: string({
    computed: true,
    keep: true,
    description: "Version of the daemon on the VM; null if it doesn't respond.",
  }),
} satisfies Attributes;

export type PeerModel = Model<typeof peerAttributes>;

/** What the certificates of a peer are valid for. */
export function namesOf({ name, address, virtual_ip: virtualIp }: PeerModel): Omit<PeerCertOptions, "days"> {
  return { name, address, virtualIp: virtualIp ?? undefined };
}

/** Each `host:port` of `reachability`. */
export function endpointsToReach({ reachability }: Pick<PeerModel, "reachability">): string[] {
  return (reachability ?? []).flatMap((entry) => {
    const host = entry.slice(0, entry.lastIndexOf(":") + 1);
    const ports = entry.slice(host.length).split(",");
    return ports.map((port) => host + port);
  });
}
