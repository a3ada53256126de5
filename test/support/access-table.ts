import { readFileSync } from "node:fs";
import { join } from "node:path";

const PAGE = join(__dirname, "../../docs/concepts/security.md");

/** What a credential gives access to, by service, in the words of docs/concepts/security.md. */
export interface AccessRow {
  readonly credential: string;
  readonly daemons: string;
  readonly etcd: string;
  readonly MinIO: string;
  readonly Milvus: string;
  readonly Pulsar: string;
}

/** The first table of the page. */
export function accessTable(): AccessRow[] {
  const paragraphs = readFileSync(PAGE, "utf8").split("\n\n");
  const [, , ...rows] = paragraphs.find((text) => text.startsWith("|"))!.split("\n");
  return rows.map((row) => {
    const cells = row.split("|").map((cell) => cell.trim());
    const [, credential, daemons, etcd, MinIO, Milvus, Pulsar] = cells;
    return { credential, daemons, etcd, MinIO, Milvus, Pulsar } as AccessRow;
  });
}

export interface ApiRoute {
  readonly method: string;
  /** In OpenAPI's form: `/jobs/{id}`. */
  readonly path: string;
}

/**
 * Whether a cell gives access to a route of the daemons. It may have "all", "all but `/internal…`", or paths; "reads" before paths means
 * GET only.
 */
export function isOpen(cell: string, { method, path }: ApiRoute): boolean {
  const [any = "", read = ""] = cell.split("reads ");
  const named = (part: string): boolean =>
    [...part.matchAll(/`([^`]+)`/g)].some(([, name]) =>
      name!.endsWith("…") ? path.startsWith(name!.slice(0, -1)) : path === name,
    );
  if (cell.startsWith("all")) return !named(cell);
  return named(any) || (method === "get" && named(read));
}
