import { endSessions } from "../../../lib/daemon/supervisor/network/leases";
import { OWN_KEYS } from "../../../lib/daemon/store/keys";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { MemoryStore } from "../../../lib/etcd/fake";

test("ends the leases of all sessions at one address, and no others", async () => {
  const store = new MemoryStore();
  const register = async (name: string, address: string): Promise<void> => {
    const lease = await store.grantLease();
    await store.acquire(`${MILVUS_SESSIONS}${name}`, JSON.stringify({ Address: `${address}:53100` }), lease);
  };
  await register("rootcoord", "198.18.0.13");
  await register("proxy-7", "198.18.0.13");
  await register("proxy-8", "198.18.0.12");
  await register("id", "198.18.0.13");
  await endSessions(store, "198.18.0.13");
  expect([...store.kv.keys()].map((key) => key.slice(MILVUS_SESSIONS.length))).toEqual(["proxy-8", "id"]);
  expect(store.leases.size).toBe(2);
});

test("never ends a lease that holds a key of the daemons", async () => {
  const store = new MemoryStore();
  const lease = await store.grantLease();
  const leader = `${OWN_KEYS}/c1/leader`;
  await store.acquire(leader, "peer-1", lease);
  store.put(`${MILVUS_SESSIONS}proxy-7`, JSON.stringify({ Address: "198.18.0.13:53100" }), lease);
  await endSessions(store, "198.18.0.13");
  expect(store.kv.has(leader)).toBe(true);
});
