import { peerToTakeOut } from "../../../lib/daemon/supervisor/network/partitions";
import type { Report } from "../../../lib/daemon/supervisor/network/report";
import { QUIET } from "./support";

const report = (failovers: number, ...down: string[]): Report => ({
  links: down.map((to) => ({ to, loss: 1, downMs: 3_000 })),
  failed: [],
  failovers,
  alerts: [],
});

test.each([
  [[], "peer-1"],
  [["peer-3"], "peer-3"],
  [["peer-1", "peer-3"], "peer-1"],
])("with %j unhealed and peer-3 in more leader roles, a cut link takes out %s", (unhealed, peer) => {
  const reports = new Map([
    ["peer-1", report(0, "peer-3")],
    ["peer-2", report(0)],
    ["peer-3", report(2, "peer-1")],
  ]);
  expect(peerToTakeOut({ ...QUIET, self: "peer-2", reports, unhealed })?.peer).toBe(peer);
});
