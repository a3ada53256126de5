import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { MilvusCalls } from "../../../lib/backups/portable/calls";
import type { FieldEntry } from "../../../lib/backups/manifest";

type Handler = (request: never) => object;

/** An error of the connection to Milvus, not of Milvus itself. */
export class Broken extends Error {}

/** A client whose calls are handled by these functions, which have the names of Milvus' protocol. */
export function clientOf<Request = Record<string, string>>(
  handlers: Readonly<Record<string, (request: Request) => object>>,
): MilvusClient {
  const stub = {
    makeUnaryRequest: (path: string, ...[, , request, , done]: [unknown, unknown, never, unknown, Done]) =>
      served(handlers[path.split("/").at(-1)!]!, request, done),
  };
  const channelPool = { acquire: async () => stub, release: () => undefined };
  return { channelPool, closeConnection: async () => undefined } as unknown as MilvusClient;
}

export function callsTo(
  handlers: Readonly<Record<string, Handler>>,
  signal = new AbortController().signal,
): MilvusCalls {
  return new MilvusCalls(clientOf(handlers), signal);
}

type Done = (error?: Error, reply?: object) => void;

function served(handler: Handler, request: never, done: Done): void {
  try {
    done(undefined, { status: { error_code: "Success" }, ...handler(request) });
  } catch (error) {
    done(error as Error);
  }
}

export const refusal = (error_code: string, reason: string) => ({ status: { error_code, reason } });

export const field = (name: string, type: string, o: Partial<FieldEntry> = {}): FieldEntry => ({
  name,
  description: "",
  type,
  params: {},
  nullable: false,
  computed: false,
  primaryKey: false,
  autoId: false,
  partitionKey: false,
  clusteringKey: false,
  ...o,
});
