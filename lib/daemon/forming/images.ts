import { setTimeout as sleep } from "node:timers/promises";
import { peerOf } from "../../cluster/host";
import { usesRegistryAuth } from "../../cluster/registry-login";
import { nearRegistry } from "../../host/network";
import { peerImages } from "../../render";
import { DeadlineError, messageOf } from "../../util/wait";
import { Stall } from "../images/transfer";
import { tryConnect } from "../supervisor/network/connect";
import type { StepContext, StepExecutor } from "./step";

/** Longest time without progress, whether the registry refuses or is silent. */
const STALL_MS = 180_000;
const RETRY_MS = 3_000;

/** Gets all missing images at once: from a registry nearby, else from another peer, else from a registry far away. */
export const images: StepExecutor = {
  isDone: async (ctx) => (await missing(ctx)).length === 0,
  run: async (ctx) => {
    const progress = new Map<string, string>();
    const tell = (reference: string, text: string): void => {
      progress.set(reference, text);
      ctx.detail([...progress].map(([ref, at]) => `${ref}: ${at}`).join("; "));
    };
    const wanted = await missing(ctx);
    const results = await Promise.allSettled(wanted.map((ref) => pull(ctx, ref, (at) => tell(ref, at))));
    ctx.signal.throwIfAborted();
    const failures = results.flatMap((r) => (r.status === "rejected" ? [messageOf(r.reason)] : []));
    if (failures.length > 0) throw new Error(failures.join("; "));
  },
};

async function missing(ctx: StepContext): Promise<string[]> {
  const wanted = peerImages(ctx.spec, peerOf(ctx.spec, ctx.identity.name));
  const present = await Promise.all(wanted.map((ref) => ctx.adapters.docker.images.id(ref)));
  return wanted.filter((_, i) => present[i] === undefined);
}

export interface PullContext extends Pick<StepContext, "spec" | "registryAuth" | "signal"> {
  readonly adapters: Pick<StepContext["adapters"], "docker" | "imageCopies">;
}

/** Gets an image that is not on the host yet. */
export async function fetchImage(
  ctx: PullContext,
  reference: string,
  tell: (at: string) => void,
): Promise<void> {
  if ((await ctx.adapters.docker.images.id(reference)) === undefined) await pull(ctx, reference, tell);
}

/** Tries again while the registry may be starting or busy, but not if it does not have the image. */
async function pull(ctx: PullContext, reference: string, tell: (at: string) => void): Promise<void> {
  const { spec, signal, adapters } = ctx;
  if (await pulledNearby(ctx, reference, tell)) return tell("pulled");
  let stall: Stall | undefined;
  for (;;) {
    if (await adapters.imageCopies.copy(reference, { spec, signal, tell })) return tell("copied");
    stall ??= new Stall(STALL_MS, "the registry");
    try {
      await pullOnce(ctx, reference, stall, tell);
      return tell("pulled");
    } catch (error) {
      signal.throwIfAborted();
      const why = messageOf(error);
      if (isFinal(error, why)) throw new Error(`pull of ${reference} failed: ${why}`);
      if (stall.isOver()) throw new DeadlineError(`pull of ${reference}`, STALL_MS, `no progress: ${why}`);
      tell(`trying again after: ${why}`);
      await sleep(RETRY_MS, undefined, { signal });
    }
  }
}

/** Returns false if no registry is nearby, or it fails: other peers may still have the image. */
async function pulledNearby(
  ctx: PullContext,
  reference: string,
  tell: (at: string) => void,
): Promise<boolean> {
  const registry = nearRegistry(reference);
  if (!registry || (await tryConnect(registry.host, registry.port)) === "failed") return false;
  try {
    await pullOnce(ctx, reference, new Stall(STALL_MS, "the registry"), tell);
    return true;
  } catch (error) {
    ctx.signal.throwIfAborted();
    tell(messageOf(error));
    return false;
  }
}

/** While this peer pulls, others wait to copy the image from it. */
async function pullOnce(
  { spec, adapters, registryAuth, signal }: PullContext,
  reference: string,
  stall: Stall,
  tell: (at: string) => void,
): Promise<void> {
  const onProgress = (at: string): void => {
    if (at !== stall.last) stall.moved(at);
    adapters.imageCopies.coming(reference, at);
    tell(at);
  };
  adapters.imageCopies.coming(reference, "querying the registry");
  tell("querying the registry");
  try {
    await stall.watch(signal, (either) =>
      adapters.docker.images.pull(
        reference,
        usesRegistryAuth(spec, reference) ? registryAuth : undefined,
        either,
        onProgress,
      ),
    );
  } finally {
    adapters.imageCopies.coming(reference, undefined);
  }
}

const FINAL =
  /manifest.*(unknown|not found)|not found|repository does not exist|unauthorized|denied|invalid reference/i;

function isFinal(error: unknown, why: string): boolean {
  const status = (error as { statusCode?: number }).statusCode;
  return status === 404 || status === 401 || status === 403 || FINAL.test(why);
}
