import type { ProviderDefinition } from "./framework";
import { cluster } from "./resources/cluster/cluster";
import { credentials } from "./resources/credentials";
import { objectResources } from "./resources/objects";
import { peer } from "./resources/peer/peer";
import { status } from "./resources/status";

/** Everything that the provider offers. */
export const milvus = {
  resources: [credentials, peer, cluster, ...objectResources],
  dataSources: [status],
} satisfies ProviderDefinition;
