import type { ClusterSpec } from "../../../lib/cluster/spec";
import { FirewallReconciler } from "../../../lib/daemon/firewall/reconciler";
import { HostFirewall } from "../../../lib/daemon/firewall/host-firewall";
import { PeerAddresses } from "../../../lib/util/peer-addresses";
import { peers, spec } from "../cluster/fixture";
import { Rules } from "../supervisor/support";

const security = { internalPorts: "closed" } as const;
const CLOSED = spec({ security });

/** A peer with a fake nft and a fake clock. test/cluster/70-firewall.test.ts uses the real nft. */
function peer(...specs: ClusterSpec[]) {
  const host = {
    table: "",
    loads: 0,
    failure: "",
    specs,
    alerts: [] as string[],
    isPaused: false,
    warnings: [] as string[],
  };
  const nft = async (script: string): Promise<string> => {
    if (host.failure) throw new Error(host.failure);
    if (/^(list|delete)/.test(script) && host.table === "") throw new Error("No such file or directory");
    if (script.startsWith("list")) return host.table;
    host.table = script.startsWith("delete") ? "" : script;
    host.loads++;
    return "";
  };
  let now = 0;
  const firewall = new HostFirewall("peer-1", nft);
  const watch = new FirewallReconciler({
    firewall,
    specs: () => host.specs,
    isPaused: () => host.isPaused,
    events: { record: (...words) => void host.warnings.push(words.join(" ")) },
    now: () => now,
  });
  const rules = new Rules();
  const after = async (ms: number): Promise<void> => {
    now += ms;
    await watch.tick();
    host.alerts.push(...rules.at(now, { firewallError: firewall.problem }));
  };
  return { host, firewall, after };
}

test("loads the rules once, and again after somebody has flushed or edited them", async () => {
  const { host, after } = peer(CLOSED);
  await after(0);
  const { table } = host;
  await after(5_000);
  expect([host.loads, host.warnings]).toEqual([1, []]);
  for (const tampered of ["", "accept"]) {
    host.table = tampered;
    await after(5_000);
    expect(host.table).toBe(table);
  }
  expect(host.warnings).toHaveLength(2);
});

test("while automatic actions are paused, deleted rules stay deleted, but a change is applied", async () => {
  const { host, after } = peer(CLOSED);
  await after(0);
  Object.assign(host, { isPaused: true, table: "" });
  await after(60_000);
  expect(host.table).toBe("");
  host.specs = [{ ...CLOSED }];
  await after(1);
  expect(host.table).toContain("reject");
});

test("covers the peers and ports of both specs as soon as a change begins, and only the new ones after it", async () => {
  const { host, firewall, after } = peer(CLOSED);
  const moved = CLOSED.peers.map((p, i) => (i === 2 ? { ...p, address: "198.18.0.99" } : p));
  const next = { ...CLOSED, peers: moved, ports: { ...CLOSED.ports, minio: 9900 } };
  await after(0);
  const covered = firewall.untilEnforced(next, new AbortController().signal);
  host.specs = [CLOSED, next];
  await after(1);
  await covered;
  for (const part of ["198.18.0.13", "198.18.0.99", "9000", "9900"]) expect(host.table).toContain(part);
  host.specs = [next];
  await after(1);
  expect(host.table).not.toMatch(/198.18.0.13|9000/);
});

test("reports rules that can't be loaded, with an alert after 15 s, and their recovery", async () => {
  const { host, firewall, after } = peer(CLOSED);
  host.failure = "Operation not supported";
  await after(0);
  expect([firewall.problem, host.alerts]).toEqual([host.failure, []]);
  await after(15_000);
  host.failure = "";
  await after(5_000);
  expect(host.alerts.map((line) => line.split(" ")[0])).toEqual(["FIREWALL_DOWN_ALERT", "FIREWALL_UP_ALERT"]);
  expect(firewall.problem).toBeUndefined();
});

test("opting out removes the table, and works on a host without nftables", async () => {
  const open = spec({ security: { internalPorts: "open" } });
  const [loaded, unable] = [peer(open), peer(open)];
  loaded.host.table = "of the daemon before its restart";
  unable.host.failure = "Operation not supported";
  await Promise.all([loaded.after(0), unable.after(0)]);
  expect([loaded.host.table, unable.firewall.problem]).toEqual(["", undefined]);
});

test("a removal that times out is reported, and retried", async () => {
  const { host, firewall, after } = peer(spec({ security: { internalPorts: "open" } }));
  host.table = "of the daemon before its restart";
  host.failure = "nft failed (not finished after 3000 ms): ";
  await after(0);
  expect(firewall.problem).toBe(host.failure);
  await expect(firewall.remove()).rejects.toThrow(host.failure);
  host.failure = "";
  await after(5_000);
  expect([host.table, firewall.problem]).toEqual(["", undefined]);
});

test("a spec isn't enforced while a later one opts out", async () => {
  const { firewall, after } = peer(CLOSED, spec({ security: { internalPorts: "open" } }));
  await after(0);
  await expect(firewall.untilEnforced(CLOSED, AbortSignal.timeout(200))).rejects.toThrow();
});

test("leaves the table alone that the host has loaded for a cluster of 0.2.0", async () => {
  const { host, after } = peer(
    spec({ peers: peers(3), security: { firewall: { clients: ["10.0.0.0/8"] } } }),
  );
  host.table = "the host's";
  await after(0);
  expect(host.table).toBe("the host's");
});

describe("host names", () => {
  let code: string | undefined;
  const addresses = (): PeerAddresses =>
    new PeerAddresses(async () => {
      if (code) throw Object.assign(new Error(code), { code });
      return ["10.0.0.1", "fd00::1"];
    });

  test.each(["EAI_AGAIN", "ENOTFOUND"])("keep their last addresses on %s", async (failure) => {
    const known = addresses();
    code = undefined;
    await known.of(["a"]);
    code = failure;
    expect(await known.of(["a", "10.0.0.2"])).toEqual(["10.0.0.1", "10.0.0.2", "fd00::1"]);
  });

  test("can be read while DNS hangs, with one lookup at a time", async () => {
    let [nowMs, lookups] = [0, 0];
    const hangsLater = (): Promise<string[]> =>
      lookups++ ? new Promise(() => {}) : Promise.resolve(["10.0.0.1"]);
    const known = new PeerAddresses(hangsLater, () => nowMs);
    expect(known.lastKnown("a")).toEqual([]);
    for (; nowMs < 60_000; nowMs += 500) {
      await new Promise(setImmediate);
      expect(known.lastKnown("a")).toEqual(["10.0.0.1"]);
    }
    expect(lookups).toBe(2);
  });

  test("that were never resolved fail while DNS is down, and are left out if they don't exist", async () => {
    code = "EAI_AGAIN";
    await expect(addresses().of(["a"])).rejects.toThrow("cannot resolve a: EAI_AGAIN");
    code = "ENOTFOUND";
    expect(await addresses().of(["a", "10.0.0.2"])).toEqual(["10.0.0.2"]);
  });
});
