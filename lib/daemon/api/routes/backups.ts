import { Readable } from "node:stream";
import { z } from "zod";
import type { BackupList } from "../../../api/wire";
import { replyOf, summaryOf } from "../../../backups/about";
import { FILE_PATH, MANIFEST } from "../../../backups/manifest";
import { BackupCatalog } from "../../../backups/catalog";
import { type BackupTarget, NotThere } from "../../../backups/target";
import { BACKUP_NAME } from "../../../cluster/backups";
import { BadRequest, NotFound } from "../../../util/errors";
import { backupFile, backupList, backupReply } from "../../../api/schemas/backups";
import { BYTES } from "../registry";
import { route, type Route } from "../route";
import { flag } from "./cluster";

const one = z.object({ name: z.string().regex(BACKUP_NAME, "must be the name of a backup") });
const file = one.extend({
  path: z.string().max(1024).regex(FILE_PATH, "must be a path within the backup, with %2F between its parts"),
});
const allowed = z.object({
  allowUnencrypted: flag.describe(
    "return the manifest even if it is not encrypted, although the cluster encrypts its backups",
  ),
});
const backup = { tag: "backups", access: "member" } as const;

/** Where this cluster stores its backups. Throws Conflict while there is no cluster. */
type Target = () => Promise<BackupTarget>;

/** To list, download and upload backups through any peer. Jobs create, check, restore and delete them. */
export function backupRoutes(target: Target): Route[] {
  return [listRoute(target), showRoute(target), fileRoute(target), importRoute(target), putRoute(target)];
}

function listRoute(target: Target): Route {
  return route({
    ...backup,
    method: "GET",
    path: "/backups",
    role: "read",
    summary: "Backups in the object store, newest first",
    replies: { 200: { description: "All of them, including unfinished ones", schema: backupList } },
    handle: async ({ signal }) => {
      const found = await target();
      const [all, oldVersionBytes] = await Promise.all([
        new BackupCatalog(found, signal).list(),
        found.oldVersionBytes?.(signal),
      ]);
      return {
        body: { target: found.name, oldVersionBytes, backups: all.map(summaryOf) } satisfies BackupList,
      };
    },
  });
}

function showRoute(target: Target): Route {
  return route({
    ...backup,
    method: "GET",
    path: "/backups/{name}",
    role: "read",
    params: one,
    summary: "Contents and date of a backup",
    replies: { 200: { description: "Its collections", schema: backupReply } },
    handle: async ({ params: { name }, signal }) => ({
      body: replyOf(
        await new BackupCatalog(await target(), signal).manifest(name, { allowUnencrypted: true }),
      ),
    }),
  });
}

function fileRoute(target: Target): Route {
  return route({
    ...backup,
    method: "GET",
    path: "/backups/{name}/files/{path}",
    params: file,
    query: allowed,
    summary: "One file of a backup; manifest.json lists the others",
    replies: { 200: { description: "The file", contentType: BYTES } },
    handle: async ({ params: { name, path }, query: { allowUnencrypted }, signal }) => {
      const all = await target();
      // The manifest has the checksums of the other files, so it must be authentic.
      const from = path === MANIFEST && !allowUnencrypted ? (all.encryptedOnly ?? all) : all;
      return { stream: await begun(from.get(`${name}/${path}`, signal)) };
    },
  });
}

function importRoute(target: Target): Route {
  return route({
    ...backup,
    method: "POST",
    path: "/backups/{name}/import",
    params: one,
    summary: "Start to import a backup under this name, or continue an import",
    replies: {
      204: { description: "Now send its files, and manifest.json last, which completes the backup" },
    },
    handle: async ({ params: { name }, signal }) => {
      await new BackupCatalog(await target(), signal).claimForImport(name);
      return { status: 204 };
    },
  });
}

function putRoute(target: Target): Route {
  return route({
    ...backup,
    method: "PUT",
    path: "/backups/{name}/files/{path}",
    params: file,
    streams: true,
    summary: "Upload one file of a backup that is being imported",
    replies: { 200: { description: "What was written", schema: backupFile } },
    handle: async ({ params: { name, path }, content, signal }) => {
      if (!content) throw new BadRequest(`${path}: send its bytes as ${BYTES}`);
      return { body: await new BackupCatalog(await target(), signal).importFile(name, path, content) };
    },
  });
}

/** A missing file must be reported before the answer has begun. */
async function begun(content: AsyncIterable<Uint8Array>): Promise<Readable> {
  const chunks = content[Symbol.asyncIterator]();
  try {
    const first = await chunks.next();
    return Readable.from(
      (async function* () {
        for (let next = first; !next.done; next = await chunks.next()) yield next.value;
      })(),
      { objectMode: false },
    );
  } catch (error) {
    throw error instanceof NotThere ? new NotFound(error.message) : error;
  }
}
