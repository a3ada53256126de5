import type { RoleName } from "../lib/cluster/spec";
import type { SshProps } from "./ssh";

export interface PeerProps {
  /** IP address or host name at which clients and the other peers reach the VM. */
  readonly address: string;

  /**
   * How the machine that runs Terraform logs in to the VM, where that differs from the cluster's `ssh`. A key, an agent or a password
   * replaces the ways to log in that the cluster gives.
   * @default - the cluster's `ssh`
   */
  readonly ssh?: Partial<SshProps>;

  /**
   * Name of the peer, a DNS label.
   * @default - the construct's id
   */
  readonly name?: string;

  /**
   * Milvus roles that the peer runs. `index` exists up to 2.5, `streaming` from 2.6 on. With `["query"]` alone it is a dedicated query
   * peer, which still has a load balancer and, if it is among the first five peers, an etcd member.
   * @default - all roles of the version
   */
  readonly roles?: readonly RoleName[];

  /**
   * Install Docker if the VM doesn't have it: see docs/getting-started/hosts.md.
   * @default - the cluster's `installDocker`
   */
  readonly installDocker?: boolean;

  /**
   * Let the peer's daemon reboot the VM when an operator runs `milvus-onprem reboot`. Needs systemd. Otherwise the command waits until you
   * have rebooted the VM.
   * @default - the cluster's `allowReboot`
   */
  readonly allowReboot?: boolean;

  /**
   * URL of the proxy through which `installDocker` installs Docker, and through which that Docker pulls images. A Docker that was there
   * before is never changed. If the URL contains a password, pass it as a sensitive variable.
   * @default - none
   */
  readonly proxy?: string;

  /**
   * Archive of images for this VM alone, as `imageArchive` of the cluster.
   * @default - the cluster's `imageArchive`
   */
  readonly imageArchive?: string;
}
