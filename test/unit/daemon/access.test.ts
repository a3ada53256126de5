/** docs/concepts/security.md says what each credential opens; test/cluster/80-access.test.ts tries it on a cluster. */
import type { Route } from "../../../lib/daemon/api/route";
import { withDocs } from "../../../lib/daemon/api/routes/docs";
import { accessTable, isOpen } from "../../support/access-table";
import { temporaryDir } from "./support";
import { unjoined } from "./unjoined";

const dir = temporaryDir();

/** Whether a credential opens a route. The keys are the credentials' names on the page. */
const OPENS: Record<string, (route: Route) => boolean> = {
  none: ({ access }) => access === "open",
  "cluster's token": ({ access }) => access === "member",
  "join token": ({ joinToken }) => joinToken === true,
  "read-only token": ({ role }) => role === "read",
  "peer's certificate": ({ access }) => access !== "open",
  "removed peer's certificate": ({ formerPeers }) => formerPeers === true,
  "CA's key": ({ formerPeers }) => formerPeers === true,
};

test("the page says who can use each route of the daemons", async () => {
  const daemon = await unjoined(dir.path());
  const routes = withDocs(daemon.routes());
  await daemon.close();
  for (const { credential, daemons } of accessTable()) {
    const named = (open: (route: Route) => boolean): string[] =>
      routes
        .filter((r) => r.access !== "open" || credential === "none")
        .filter(open)
        .map((r) => `${r.method} ${r.path}`);
    const said = named((route) => isOpen(daemons, { ...route, method: route.method.toLowerCase() }));
    expect([credential, said]).toEqual([credential, named(OPENS[credential] ?? (() => false))]);
  }
});
