import { compileSpec } from "../../../lib/cluster/compile";
import { inputOf } from "../../../lib/cluster/input";
import { clientEndpoint } from "../../../lib/cluster/virtual-ip";
import { input, spec } from "./fixture";

const problemOf = (virtualIp: string, o: Parameters<typeof input>[0] = {}): string | undefined =>
  compileSpec(input({ ...o, virtualIp })).problems.find(({ path }) => path === "virtualIp")?.message;

test.each([
  ["198.18.0.10/24", undefined],
  ["10.1.2.3/31", expect.stringMatching(/^peer-1 .* is not in the network/)],
  ["198.18.0.10", '"198.18.0.10" is not an address with its prefix length; an example is 10.0.0.10/24'],
  ["vip.example/24", '"vip.example/24" is not an address with its prefix length; an example is 10.0.0.10/24'],
  ["198.18.0.0/24", "198.18.0.0/24 is a network's own address or its broadcast address; use another one"],
  ["198.18.1.255/23", "198.18.1.255/23 is a network's own address or its broadcast address; use another one"],
  ["198.18.0.12/24", "198.18.0.12 is the address of peer-2; use one that no machine has"],
  ["fd00::10/64", "fd00::10 is an IPv6 address, and peer-1 has an IPv4 one; use the same kind for both"],
  ["224.0.0.10/24", expect.stringContaining("multicast")],
])("checks %s", (virtualIp, problem) => {
  expect(problemOf(virtualIp)).toEqual(problem);
});

test("peers with IPv6 addresses or DNS names can have a virtual IP, too", () => {
  const peers = ["fd00::1", "fd00::2", "fd00::3"].map((address, i) => ({ name: `peer-${i + 1}`, address }));
  expect(problemOf("fd00::10/64", { peers })).toBeUndefined();
  const named = peers.map(({ name }) => ({ name, address: `${name}.example` }));
  expect(problemOf("10.0.0.10/24", { peers: named })).toBeUndefined();
});

test("clients connect to the virtual IP, or to the first peer if there is none", () => {
  expect(clientEndpoint(spec({ virtualIp: "198.18.0.10/24" }))).toBe("198.18.0.10:19537");
  expect(clientEndpoint(spec())).toBe("198.18.0.11:19537");
});

test("inputOf keeps the virtual IP", () => {
  const whole = spec({ virtualIp: "198.18.0.10/24" });
  expect(spec(inputOf(whole))).toEqual(whole);
});

test("warns of an address in another network than the peers'", () => {
  expect(problemOf("198.18.1.10/24")).toMatch(
    /^peer-1 \(198.18.0.11\) is not in the network of 198.18.1.10\/24/,
  );
  expect(problemOf("198.18.1.10/23")).toBeUndefined();
  expect(spec({ virtualIp: "198.18.1.10/24" }).virtualIp).toBeDefined();
});
