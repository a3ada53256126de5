import { execFile } from "node:child_process";
import { rm, writeFile } from "node:fs/promises";
import { BlockList, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { promisify } from "node:util";
import { hostPort } from "../../../cluster/host";
import { parseVirtualIp, type VirtualIp } from "../../../cluster/virtual-ip";
import { readIfThere } from "../../../util/files";
import { nft } from "../../../util/nft";
import { messageOf } from "../../../util/wait";

const run = promisify(execFile);
/** The exit code of `sh` for a missing program. */
const NOT_FOUND = 127;
const COMMAND_MS = 3_000;
/** Neighbours respond within a millisecond. */
const RESPONSE_MS = 500;
/**
 * Without a reset, a client that awaits a response would hang: it has nothing to retransmit to the next holder. Without the local route,
 * it can't reconnect in between. `ss` does nothing on a kernel without CONFIG_INET_DIAG_DESTROY.
 */
const REMOVE = `ip route delete local "$1" dev "$2" table local
ss --kill --tcp --numeric src "[\${1%/*}]" >/dev/null
exec ip address delete "$1" dev "$2"`;
/** Exits with 1 if another host has the address. With IPv6, a VM that has it responds to its own solicitation. */
const PROBE = {
  ip: `exec arping -D -q -c 1 -I "$2" "\${1%/*}"`,
  ip6: `command -v ndisc6 >/dev/null || exit 127; ! ndisc6 -q -m -r 1 -w 300 "\${1%/*}" "$2" | grep : | grep -qvi "$3"`,
};
/** A VM's network can return later than its CPUs. */
export const RESUME_PROBES = { count: 10, intervalMs: 200 };

export interface HostAddressOptions {
  /** A file that names the address while this VM has it, so that it can be removed without the spec. */
  readonly marker?: string;
  /** The load balancer, if it doesn't listen on the address itself: see listensOnVirtualIp. */
  readonly forwardTo?: () => Promise<{ readonly address: string; readonly port: number }>;
}

/** The virtual IP on this VM's network interface. It stays there until it is removed, or the VM reboots. */
export class HostAddress {
  private readonly isV6: boolean;
  /** Address family, as nftables calls it. */
  private readonly family: keyof typeof PROBE;
  private readonly table: string;
  /** As a network of one address. */
  private readonly single: string;

  constructor(
    private readonly ip: VirtualIp,
    private readonly options: HostAddressOptions = {},
  ) {
    this.isV6 = isIPv6(ip.address);
    this.family = this.isV6 ? "ip6" : "ip";
    this.table = `${this.family} milvus_onprem_virtual_ip`;
    this.single = `${ip.address}/${this.isV6 ? 128 : 32}`;
  }

  /** Whether this VM has it. */
  isLocal(): boolean {
    return localAddresses().some(({ address }) => this.is(address));
  }

  /** Idempotent. */
  async add(): Promise<void> {
    const { marker, forwardTo } = this.options;
    const place = [this.single, "dev", this.interface().name];
    if (forwardTo) await nft(this.rules(await forwardTo()));
    else this.stopForwarding();
    // A full /run must not keep clients out.
    if (marker) await writeFile(marker, place.join(" ")).catch(() => undefined);
    // With a preferred lifetime of 0, this host opens no connections from the address.
    await ip("address", "replace", ...place, "preferred_lft", "0", ...(this.isV6 ? ["nodad"] : []));
  }

  async remove(): Promise<void> {
    const found = localAddresses().find(({ address }) => this.is(address));
    if (found)
      await this.shell(REMOVE, found, COMMAND_MS).catch((error: unknown) => {
        // yieldToDuplicate may have been faster.
        if (this.isLocal()) throw error;
      });
    if (this.options.marker) await rm(this.options.marker, { force: true });
    this.stopForwarding();
  }

  /** Tells the network where the address is now. Otherwise, other machines would use its old place for up to a minute. */
  async announce(): Promise<void> {
    const { address } = this.ip;
    const card = this.interface().name;
    const [program, ...args] = this.isV6
      ? ["ndptool", "-t", "na", "-U", "-i", card, "-T", address, "send"]
      : ["arping", "-U", "-q", "-c", "3", "-I", card, address];
    // Nobody waits for it: arping repeats itself for two seconds.
    void run(program!, args, { timeout: COMMAND_MS }).catch(() => undefined);
  }

  /** Whether another host responds to the address. */
  async isTaken(): Promise<boolean> {
    try {
      await this.shell(PROBE[this.family], this.interface(), RESPONSE_MS);
      return false;
    } catch (error) {
      const { code, killed } = error as { code?: unknown; killed?: boolean };
      if (code === NOT_FOUND || (typeof code !== "number" && !killed)) throw error;
      return code === 1;
    }
  }

  /** Removes it as soon as another host responds. One process does both, because the daemon is busy for seconds after a VM pause. */
  async yieldToDuplicate(): Promise<void> {
    const { count, intervalMs } = RESUME_PROBES;
    const script = `trap 'exit 0' USR1
for i in $(seq ${count}); do
  { (${PROBE[this.family]}); [ $? = 1 ] && kill -USR1 $$ && { ${REMOVE}; }; } &
  sleep ${intervalMs / 1000}
done
wait`;
    await this.shell(script, this.interface(), count * intervalMs + COMMAND_MS);
  }

  private shell(script: string, { name, mac }: LocalAddress, timeout: number): Promise<unknown> {
    return run("sh", ["-c", script, "sh", this.single, name, mac], { timeout });
  }

  /** Usually there is no such table. If one stays, it does no harm to clients. */
  private stopForwarding(): void {
    void nft(`delete table ${this.table}\n`).catch(() => undefined);
  }

  private is(other: string): boolean {
    return sharesNetwork({ ...this.ip, bits: this.isV6 ? 128 : 32 }, other);
  }

  private interface(): LocalAddress {
    const found = localAddresses().find(
      ({ address }) => !this.is(address) && sharesNetwork(this.ip, address),
    );
    if (found) return found;
    throw new Error(`this VM has no network interface in the network of ${this.ip.address}/${this.ip.bits}`);
  }

  /** `fib` limits the rule to the time while this VM has the address. Connections of the VM's own programs pass through `output`. */
  private rules({ address: own, port }: { address: string; port: number }): string {
    const match = `${this.family} daddr ${this.ip.address} tcp dport ${port} fib daddr type local`;
    const rule = `${match} dnat to ${hostPort(own, port)}`;
    return `table ${this.table}
delete table ${this.table}
table ${this.table} {
  chain prerouting {
    type nat hook prerouting priority -110; policy accept;
    ${rule}
  }
  chain output {
    type nat hook output priority -110; policy accept;
    ${rule}
  }
}
`;
  }
}

interface LocalAddress {
  /** Of the interface. */
  readonly name: string;
  readonly address: string;
  readonly mac: string;
}

/** An address with a label is listed as `eth0:1`. */
function localAddresses(): LocalAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([label, all = []]) =>
    all.map(({ address, mac }) => ({ name: label.split(":")[0]!, address, mac })),
  );
}

/** Removes an address that an earlier daemon has left, unless it is the one to `keep`. */
export async function removeLeftover(marker: string, keep?: string): Promise<void> {
  const [single] = (await readIfThere(marker))?.split(" ") ?? [];
  if (single && parseVirtualIp(single).address !== keep)
    await new HostAddress(parseVirtualIp(single), { marker }).remove();
}

/** Whether another address is in the same network. */
export function sharesNetwork({ address, bits }: VirtualIp, other: string): boolean {
  const kindOf = (ip: string): "ipv4" | "ipv6" => (isIPv6(ip) ? "ipv6" : "ipv4");
  const network = new BlockList();
  network.addSubnet(address, bits, kindOf(address));
  return kindOf(address) === kindOf(other) && network.check(other, kindOf(other));
}

async function ip(...args: string[]): Promise<string> {
  return (await run("ip", args, { timeout: COMMAND_MS })).stdout;
}

/** Why this VM can't have a virtual IP (`10.0.0.10/24`), if that is so. */
export async function obstacleTo(virtualIp: string): Promise<string | undefined> {
  const ip = parseVirtualIp(virtualIp);
  try {
    if (!(await new HostAddress(ip).isTaken())) return undefined;
    return `another machine uses ${ip.address}; choose an unused address`;
  } catch (error) {
    return messageOf(error);
  }
}
