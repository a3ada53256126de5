import { clientAddress, ownFirst } from "../../../cluster/host";
import { hasMinio, nearestFirst } from "../../../cluster/pool";
import { sameSecrets, secretsId, type ClusterSecrets } from "../../../cluster/secrets";
import { MinioAdapter } from "../../../minio/adapter";
import { forgetSecrets as forgetTask, takeSecrets } from "../../tasks/credentials";
import { attempt, waitFor } from "../steps";
import {
  beginChange,
  possibleSecrets,
  rootPassword,
  steadyPeers,
  type ChangeContext,
  type ChangeExecutor,
} from "./context";
import { ServiceGate } from "./gate";

/** MinIO's nodes tell each other of a new user at once; a busy node may be late. */
const GRANT_MS = 60_000;
/** For every proxy to drop root's old password from its cache. */
const PASSWORD_MS = 60_000;

/** Gives every peer the new secrets before anything changes, so that any later leader can continue with them. */
export async function handOutSecrets(ctx: ChangeContext): Promise<void> {
  const { from, to } = ctx.params;
  if (sameSecrets(from, to)) return;
  const { cluster } = await ctx.secretsOf(to);
  const given = { of: secretsId(to), cluster };
  await Promise.all(steadyPeers(ctx.params).map(({ name }) => ctx.tasks.run(name, takeSecrets, given)));
  ctx.log("every peer has the new secrets; the current ones stay valid for now");
}

/** Creates Milvus' new user in MinIO. On a second try, MinIO may have its new root password already. */
export const grant: ChangeExecutor = {
  run: async (ctx) => {
    await beginChange(ctx);
    const { to } = ctx.params;
    if (!hasMinio(to)) return;
    const [wanted, ...others] = await possibleSecrets(ctx);
    const minio = new MinioAdapter(ctx.adapters.http, to, wanted, others);
    const missing = async (): Promise<string | undefined> => {
      for (const via of nearestFirst(to, ctx.identity.name)) {
        if (await minio.hasAccess(via)) continue;
        await minio.grantAccess(via);
        return `MinIO on ${via} does not accept it yet`;
      }
      return undefined;
    };
    await waitFor(ctx, "Milvus' new user in MinIO", missing, { deadlineMs: GRANT_MS, everyMs: 500 });
    ctx.log("MinIO accepts Milvus' new user");
  },
};

/** Replaces the password of Milvus' root, and removes Milvus' old users from MinIO. */
export const revoke: ChangeExecutor = {
  run: async (ctx) => {
    await beginChange(ctx);
    const [wanted, ...others] = await possibleSecrets(ctx);
    if (ctx.params.to.security.authentication) await changePassword(ctx, wanted, others);
    await removeUsers(ctx, wanted, others);
    await new ServiceGate(ctx).pass("with the new secrets");
  },
};

/** Waits until the proxies behind every load balancer accept the new password, and no other. */
async function changePassword(
  ctx: ChangeContext,
  { milvusRootPassword: wanted }: ClusterSecrets,
  others: readonly ClusterSecrets[],
): Promise<void> {
  const { milvus } = ctx.adapters;
  const { to } = ctx.params;
  const old = others.map((secrets) => secrets.milvusRootPassword).filter((password) => password !== wanted);
  const missing = async (): Promise<string | undefined> => {
    for (const { name, address } of ownFirst(to.peers, ctx.identity.name)) {
      const proxy = clientAddress(to, address, to.ports.lb);
      const found = await rootPassword(ctx, proxy);
      if (found !== wanted) {
        await milvus.changeRootPassword(proxy, found, wanted);
        return `it was changed through ${name}, and is checked again`;
      }
      for (const password of old)
        if (await milvus.accepts(proxy, password)) return `${name} still accepts the old one`;
    }
    return undefined;
  };
  const limits = { deadlineMs: PASSWORD_MS, everyMs: 500 };
  await waitFor(ctx, "the new password of Milvus' root", missing, limits);
  ctx.log("Milvus' root has its new password; the old one is rejected");
}

async function removeUsers(
  ctx: ChangeContext,
  wanted: ClusterSecrets,
  others: readonly ClusterSecrets[],
): Promise<void> {
  const { to } = ctx.params;
  if (!hasMinio(to)) return;
  const minio = new MinioAdapter(ctx.adapters.http, to, wanted, others);
  const [via] = nearestFirst(to, ctx.identity.name);
  const users = others.map(({ minioUser }) => minioUser).filter((user) => user !== wanted.minioUser);
  for (const user of users) await minio.removeUser(via!, user);
  ctx.log("MinIO accepts only Milvus' new user");
}

/** After a change was undone. A peer can only keep one set of new secrets, and must have room for those of the next change. */
export async function forgetSecrets(ctx: ChangeContext): Promise<void> {
  const { to, unfinished = to } = ctx.params;
  if (sameSecrets(to, unfinished)) return;
  const of = secretsId(unfinished);
  const forgotten = steadyPeers(ctx.params).map(async ({ name }) => {
    const { problem } = await attempt(ctx, () => ctx.tasks.run(name, forgetTask, { of }));
    if (problem !== undefined)
      ctx.log(`${name} keeps the secrets of the change that was undone: ${problem}`, "warn");
  });
  await Promise.all(forgotten);
}
