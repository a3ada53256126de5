/** Real Prometheus with the exported scrape configuration. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { monitoringFiles } from "../../lib/cluster/monitoring/files";
import { ConsoleServer } from "../support/console-server";
import { eventually } from "../support/eventually";
import { freePort } from "../support/free-port";
import { Monitoring } from "../support/prometheus";
import { temporaryDir } from "../unit/daemon/support";

jest.setTimeout(300_000);

const dir = temporaryDir();

test("service discovery follows a join and a removal, without duplicates, while one seed is down", async () => {
  const server = await ConsoleServer.start();
  const monitoring = new Monitoring(dir.path());
  const peers = server.spec.peers.map((peer, i) => ({ ...peer, address: `127.0.0.${i + 1}` }));
  const discovers = (numbers: readonly number[]): Promise<void> => {
    server.spec = {
      ...server.spec,
      peers: numbers.map((n) => peers[n - 1]!),
      ports: { ...server.spec.ports, daemon: server.port },
    };
    return eventually(`peers ${numbers.join()} are the targets`, 60_000, async () => {
      const daemons = (await monitoring.targets()).filter(({ labels }) => labels.address);
      return (
        daemons
          .map(({ labels }) => labels.instance)
          .sort()
          .join() === numbers.map((n) => `peer-${n}`).join()
      );
    });
  };
  try {
    server.spec = { ...server.spec, peers: [] };
    const endpoints = [
      `127.0.0.1:${await freePort()}`,
      `127.0.0.1:${server.port}`,
      `localhost:${server.port}`,
    ];
    const files = monitoringFiles(
      { ...(await server.client().readToken()), endpoints },
      { directory: dir.path() },
    );
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(dir.path(), name), text.replaceAll("refresh_interval: 30s", "refresh_interval: 1s"));
    await monitoring.start();
    await discovers([1, 2]);
    await discovers([1, 2, 3]);
    await discovers([1, 3]);
  } finally {
    monitoring.stop();
    await server.close();
  }
});
