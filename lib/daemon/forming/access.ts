import { clientAddress, peerOf } from "../../cluster/host";
import { MILVUS_USER } from "../../cluster/paths";
import { hasMinio, nearestFirst } from "../../cluster/pool";
import type { ClusterSpec } from "../../cluster/spec";
import { familyOf } from "../../cluster/version";
import type { AccessRules } from "../../etcd/interface";
import { MinioAdapter } from "../../minio/adapter";
import type { StepContext, StepExecutor } from "./step";

/** Milvus reads this key to test its connection to etcd (2.3 to 2.6: internal/util/sessionutil). Nobody writes it. */
const CONNECTION_TEST = "health";
/** The password of root in a new Milvus. Source: Milvus' documentation, "Authenticate user access". */
const DEFAULT_PASSWORD = "Milvus";

/** Lets peers do everything in etcd, and Milvus only use its own keys. Each is known by the name in its certificate. */
export const etcdAccess: StepExecutor = {
  isDone: ({ adapters }) => adapters.store.accessIsLimited(),
  run: ({ adapters, spec }) => adapters.store.limitAccess(milvusAccess(spec)),
};

export function milvusAccess({ peers, version }: ClusterSpec): AccessRules {
  return {
    owners: peers.map(({ name }) => name),
    user: MILVUS_USER,
    prefixes: familyOf(version).etcdPrefixes,
    reads: [CONNECTION_TEST],
  };
}

/** Creates a MinIO user for Milvus that can only use its bucket. For a store outside the cluster, its owner does that. */
export const storageAccess: StepExecutor = {
  isDone: async (ctx) => {
    const found = minioOf(ctx);
    return found === undefined || found.minio.hasAccess(found.via);
  },
  run: async (ctx) => {
    const found = minioOf(ctx);
    if (!found) return;
    await found.minio.grantAccess(found.via);
    if (!(await found.minio.hasAccess(found.via)))
      throw new Error("MinIO has created Milvus' user, but does not let it use its bucket yet");
  },
};

function minioOf({
  spec,
  secrets,
  identity,
  adapters,
}: StepContext): { minio: MinioAdapter; via: string } | undefined {
  if (!hasMinio(spec)) return undefined;
  return {
    minio: new MinioAdapter(adapters.http, spec, secrets),
    via: nearestFirst(spec, identity.name)[0]!,
  };
}

/** Gives Milvus' root the generated password. Newer versions of Milvus start with it already. */
export const credentials: StepExecutor = {
  isDone: async (ctx) => (await passwordState(ctx)) === "generated",
  run: async (ctx) => {
    const found = await passwordState(ctx);
    if (found === "unknown")
      throw new Error(
        "the proxy rejects both the generated password and the default one: " +
          "does the data directory hold the data of a cluster with other credentials?",
      );
    if (found === "any")
      throw new Error("Milvus accepts any password: common.security.authorizationEnabled must be true");
    if (found === "generated") return;
    const { milvusRootPassword } = ctx.secrets;
    await ctx.adapters.milvus.changeRootPassword(proxyOf(ctx), DEFAULT_PASSWORD, milvusRootPassword);
    if ((await passwordState(ctx)) !== "generated") throw new Error("the new password is not in effect yet");
  },
};

/** Which password root has. */
async function passwordState(ctx: StepContext): Promise<"generated" | "default" | "any" | "unknown"> {
  const { milvus } = ctx.adapters;
  const generated = await milvus.accepts(proxyOf(ctx), ctx.secrets.milvusRootPassword);
  const byDefault = await milvus.accepts(proxyOf(ctx), DEFAULT_PASSWORD);
  if (generated) return byDefault ? "any" : "generated";
  return byDefault ? "default" : "unknown";
}

/** Through the load balancer, because this peer may not run a proxy. */
function proxyOf({ identity, spec }: StepContext): string {
  return clientAddress(spec, peerOf(spec, identity.name).address, spec.ports.lb);
}
