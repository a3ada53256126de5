import { compareHosts, type PeerFacts } from "../../../lib/host";

const peer = (n: number, more: Partial<PeerFacts["facts"]> = {}): PeerFacts => ({
  name: `peer-${n}`,
  facts: { hostname: `vm${n}`, machineId: `id-${n}`, clock: { offsetMs: n, uncertaintyMs: 5 }, ...more },
});
const clock = (offsetMs: number, uncertaintyMs = 5) => ({ clock: { offsetMs, uncertaintyMs } });

test.each<[string, PeerFacts[], string[]]>([
  ["three different VMs", [peer(1), peer(2), peer(3)], []],
  ["no VM", [], []],
  ["one VM", [peer(1)], []],
  ["equal host names", [peer(1), peer(2, { hostname: "vm1" }), peer(3)], ["error same-hostname"]],
  ["equal machine ids", [peer(1), peer(2), peer(3, { machineId: "id-1" })], ["warning same-machine-id"]],
  ["x86 and ARM", [peer(1, { arch: "x86_64" }), peer(2, { arch: "aarch64" })], ["error mixed-architectures"]],
  ["one architecture", [peer(1, { arch: "aarch64" }), peer(2, { arch: "aarch64" }), peer(3)], []],
  ["no machine ids", [peer(1, { machineId: undefined }), peer(2, { machineId: undefined })], []],
  ["clocks 5 min apart", [peer(1), peer(2, clock(-300_000))], ["error clocks-apart"]],
  [
    "clocks 40 s apart, each within 30 s of ours",
    [peer(1, clock(20_000)), peer(2, clock(-20_000))],
    ["error clocks-apart"],
  ],
  ["clocks 3 s apart", [peer(1), peer(2), peer(3, clock(3_000))], ["warning clocks-apart"]],
  ["clocks that are wrong by the same amount", [peer(1, clock(9_000)), peer(2, clock(9_000))], []],
  ["clocks whose difference may be a measuring error", [peer(1), peer(2, clock(3_000, 2_000))], []],
])("compares %s", (_title, peers, expected) => {
  expect(compareHosts(peers).map((f) => `${f.severity} ${f.code}`)).toEqual(expected);
});

test("names the peers, and says what to do", () => {
  const [names, clocks] = compareHosts([peer(1), peer(2, { hostname: "vm1", ...clock(300_000) }), peer(3)]);
  expect(names?.why).toMatch(/^peer-1, peer-2 are all called "vm1"/);
  expect(names?.fix).toMatch(/hostnamectl set-hostname/);
  expect(clocks?.why).toBe("peer-2 is 5 min 0 s ahead of peer-1");
});
