/**
 * The daemon's code for a virtual IP as a program: `add 10.0.0.10/24 [19537 10.0.0.11]`, with a port and address to forward to; `remove
 * 10.0.0.10/24`, as the next daemon would; `yield 10.0.0.10/24`, as after a VM pause;
 * and `check 10.0.0.10/24`, which says whether another machine has it.
 */
import { parseVirtualIp } from "../../lib/cluster/virtual-ip";
import { HostAddress, removeLeftover } from "../../lib/daemon/supervisor/virtual-ip/host-address";

const marker = "/tmp/virtual-ip";

async function main([verb, virtualIp, port, own]: string[]): Promise<void> {
  const forwardTo = own === undefined ? undefined : async () => ({ address: own, port: Number(port) });
  const address = new HostAddress(parseVirtualIp(virtualIp!), { marker, forwardTo });
  if (verb === "check") return console.log((await address.isTaken()) ? "taken" : "free");
  if (verb === "yield")
    return address.yieldToDuplicate().then(() => console.log(address.isLocal() ? "kept" : "removed"));
  if (verb === "remove") return removeLeftover(marker);
  await address.add();
  await address.announce();
}

void main(process.argv.slice(2));
