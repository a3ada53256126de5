import { bool, number, objects, string, type Attributes, type DataSource } from "../framework";
import { DEFAULT_PORTS } from "../../cluster/defaults";
import { checkPort } from "../../cluster/validators";
import { firstStatus } from "./cluster/peers";
import { peersAttribute, sessionsOf } from "./peer-reference";
import { LOOK_SECONDS, withSessions } from "./peer-session";

const attributes = {
  peers: peersAttribute,
  ca_cert_pem: string({ required: true, description: "`ca_cert_pem` of the milvus_credentials." }),
  token: string({ required: true, sensitive: true, description: "`token` of the milvus_credentials." }),
  daemon_port: number({
    default: DEFAULT_PORTS.daemon,
    validate: checkPort,
    description: `Port of the daemons' API. Default: ${DEFAULT_PORTS.daemon}.`,
  }),
  health: string({
    computed: true,
    description: '"ok", "degraded", "down", "stopped", "unformed" or "unreachable".',
  }),
  leader: string({ computed: true, description: "Name of the peer whose daemon is the leader." }),
  members: objects(
    {
      name: string({ computed: true, description: "Name of the peer." }),
      address: string({ computed: true, description: "Address of the peer." }),
      reachable: bool({ computed: true, description: "Whether its daemon is reachable from the others." }),
      state: string({ computed: true, description: '"unjoined", "forming", "member" or "removed".' }),
      daemon_version: string({ computed: true, description: "Version of its daemon." }),
    },
    { computed: true, description: "Every peer of the cluster." },
  ),
  json: string({ computed: true, description: "What `milvus-onprem status --output json` prints." }),
} satisfies Attributes;

/** Peers that can't be reached are part of the answer, never an error. */
export const status: DataSource<typeof attributes> = {
  type: "milvus_status",
  schema: {
    attributes,
    description:
      'Health of a cluster. If no peer responds, it is "unreachable", with a warning; the plan doesn\'t fail.',
  },

  async read({ config, diagnostics, signal }) {
    const sessions = sessionsOf(config.peers, {
      caPem: config.ca_cert_pem,
      token: config.token,
      daemonPort: config.daemon_port,
      timeoutSeconds: LOOK_SECONDS,
      signal,
    });
    return withSessions(sessions, async () => {
      try {
        const reply = await firstStatus(sessions);
        const members = reply.peers.map((p) => ({
          name: p.name,
          address: p.address,
          reachable: p.reachable,
          state: p.state ?? null,
          daemon_version: p.daemonVersion ?? null,
        }));
        const leader = reply.leader?.peer ?? null;
        return { health: reply.health, leader, members, json: JSON.stringify(reply) };
      } catch (error) {
        signal.throwIfAborted();
        const reasons = error instanceof AggregateError ? error.errors : [error];
        diagnostics.warning("No peer could be queried", reasons.map((e: Error) => e.message).join("\n"));
        return { health: "unreachable", leader: null, members: [], json: "{}" };
      }
    });
  },
};
