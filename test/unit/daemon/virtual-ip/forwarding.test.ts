import { Forwarding } from "../../../../lib/daemon/virtual-ip/forwarding";

function peer() {
  const host = { holds: true, nginx: true, rules: true, nftWorks: true, loads: 0 };
  const forwarding = new Forwarding({
    holds: () => host.holds,
    acceptsAtOwn: async () => host.nginx,
    acceptsAtVirtual: async () => host.nginx && host.rules,
    restore: async () => {
      if (!host.nftWorks) throw new Error("nft failed");
      Object.assign(host, { rules: true, loads: host.loads + 1 });
    },
    log: { warn: () => undefined },
  });
  const checks = async (count: number): Promise<boolean[]> => {
    const found: boolean[] = [];
    while (found.length < count)
      found.push(await forwarding.accepts().finally(() => new Promise(setImmediate)));
    return found;
  };
  return { host, checks };
}

test("a standby whose rules were flushed restores them when it takes over, once", async () => {
  const { host, checks } = peer();
  Object.assign(host, { holds: false, rules: false });
  await checks(2);
  host.holds = true;
  expect([await checks(3), host.rules, host.loads]).toEqual([[true, true, true], true, 1]);
});

test("the check fails while the rules can't be restored", async () => {
  const { host, checks } = peer();
  Object.assign(host, { rules: false, nftWorks: false });
  expect((await checks(4)).slice(1)).toEqual([false, false, false]);
});

test("a dead load balancer fails the check, and leaves the rules alone", async () => {
  const { host, checks } = peer();
  host.nginx = false;
  expect([await checks(2), host.loads]).toEqual([[false, false], 0]);
});
