import type { Lab, Vm } from "../../lab";
import { onPeer } from "./peers";
import { eventually } from "./eventually";

/** Not every VM has coordinators. */
const COORDINATORS = "docker ps --all --quiet --filter name=milvus-coord | xargs --no-run-if-empty docker";

/** Makes one VM lead everything: etcd, and Milvus' coordinators, which have separate elections. */
export async function leadOn(lab: Lab, vm: Vm): Promise<void> {
  const others = lab.vms.filter(({ index }) => index !== vm.index);
  // Stopped, not killed: the watchdog would restart killed ones, and one of them could become the leader again.
  await Promise.all(others.map(({ index }) => onPeer(lab, index, `${COORDINATORS} stop --time 1`)));
  const active =
    "milvus-onprem ps --output json | grep -Eq 'active: (rootcoord, datacoord, querycoord|mixcoord)'";
  await eventually(`all coordinators active on ${vm.name}`, 60_000, () => succeeds(lab, vm, active));
  await Promise.all(others.map(({ index }) => onPeer(lab, index, `${COORDINATORS} start`)));
  const own = await onPeer(lab, vm.index, "docker exec milvus-etcd etcdctl endpoint status -w json");
  const [{ Status: status }] = JSON.parse(own) as [{ Status: { header: { member_id: number } } }];
  // They have 64 bits, too many for a JavaScript number, so read the digits from the text.
  const id = BigInt(/"member_id":(\d+)/.exec(own)?.[1] ?? status.header.member_id).toString(16);
  const move = `docker exec milvus-etcd etcdctl move-leader ${id}`;
  await eventually(`etcd led by ${vm.name}`, 30_000, async () => {
    const tries = await Promise.all(lab.vms.map((v) => succeeds(lab, v, move)));
    return tries.includes(true);
  });
}

async function succeeds(lab: Lab, vm: Vm, command: string): Promise<boolean> {
  return (await lab.exec(vm, command)).code === 0;
}
