import { rescueRoutes } from "../../../lib/daemon/api/routes/rescue";
import { createApp } from "../../../lib/daemon/api/app";
import { RescueService } from "../../../lib/daemon/rescue/service";
import type { TaskContext } from "../../../lib/daemon/tasks/task";
import { sharedCa, sharedPeerCert } from "../../support/certificates";
import { freePort } from "../../support/free-port";
import { quietApp, TOKEN } from "./api-support";
import { identityOf, specOf } from "./support";

jest.setTimeout(30_000);

/** Stands for a password that an error message contains. */
const SECRET = "127.0.0.1";

test("removes secrets from the errors and reports of a rescue", async () => {
  const { certPem: ca } = await sharedCa("vectors CA");
  const { certPem: cert, keyPem: key } = await sharedPeerCert(await sharedCa("vectors CA"), {
    name: "peer-1",
    address: "127.0.0.1",
    days: 1,
  });
  const found = specOf("/data");
  const spec = {
    ...found,
    peers: found.peers.map((peer) => ({ ...peer, address: "127.0.0.1" })),
    // Nobody listens there.
    ports: { ...found.ports, etcdClient: await freePort() },
  };
  const config = { identity: identityOf("/data"), tls: { ca, cert, key } };
  const o = quietApp();
  o.redactor.learn(SECRET);
  const taskContext = (): TaskContext => ({ spec, config, adapters: {} }) as unknown as TaskContext;
  const service = new RescueService({ ...o, cluster: () => ({ taskContext }) });
  const app = createApp({ ...o, routes: rescueRoutes(service) });
  const base = await app.listen({ host: "127.0.0.1", port: 0 });
  const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
  const body = JSON.stringify({ cluster: "vectors", force: true });
  const events = await (await fetch(`${base}/rescue/nospace`, { method: "POST", headers, body })).text();
  expect(events).toContain("event: failed");
  expect(events).toContain("[secret]");
  expect(events).not.toContain(SECRET);
  const report = await (await fetch(`${base}/rescue/nospace`, { headers })).text();
  expect(report).toContain("[secret]");
  expect(report).not.toContain(SECRET);
  await app.close();
});
