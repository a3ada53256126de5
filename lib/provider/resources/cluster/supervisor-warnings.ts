import type { StatusReply } from "../../../api/wire";
import { linkText, pauseText } from "../../../plan/text";
import type { StateContext } from "../../framework";
import type { ClusterAttributes } from "./schema";

/** Warnings, not errors: the cluster exists, and Terraform would replace one whose creation has failed. */
export function warnOfSupervisor(
  diagnostics: StateContext<ClusterAttributes>["diagnostics"],
  { cluster, virtualIp, brokenLinks, outOfService, paused }: StatusReply,
): void {
  const name = `cluster ${cluster?.name}`;
  if (virtualIp?.error !== undefined) {
    diagnostics.warning(
      `The virtual IP of ${name} is unreachable`,
      `${virtualIp.address}: ${virtualIp.error}, so clients can't use the endpoint. Check the hosts' firewalls. In most clouds an ` +
        "address can't move between VMs: remove the virtual IP, and put a load balancer in front of the peers. See docs/concepts/failover.md.",
    );
  }
  if (brokenLinks || outOfService) {
    const out = outOfService ? [`${outOfService.peer} is out of service until its links recover.`] : [];
    diagnostics.warning(
      `The network of ${name} is partially down`,
      [...(brokenLinks ?? []).map(linkText), ...out].join("\n"),
    );
  }
  if (paused)
    diagnostics.warning(
      `The supervisor of ${name} is paused`,
      `${pauseText(paused)}. Run: milvus-onprem unpause`,
    );
}
