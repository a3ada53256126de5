import { status } from "@grpc/grpc-js";

/** Milvus responded with an error. */
export class MilvusRefusal extends Error {
  constructor(
    message: string,
    /** `Status.error_code`, which is "UnexpectedError" for most errors. */
    readonly code: string,
    /** `Status.code`. */
    readonly number = 0,
  ) {
    super(message);
    this.name = "MilvusRefusal";
  }
}

/** An older Milvus, or Milvus Lite, doesn't implement the call. */
export class UnknownCall extends Error {}

/** Not found (collection, partition, database, field), invalid parameter, not permitted (Milvus 2.4, pkg/util/merr/errors.go). */
const PERMANENT_NUMBERS = [100, 200, 800, 1700, 1100, 1101, 1102, 1401];
const PERMANENT_CODES: readonly unknown[] = [
  "IllegalArgument",
  "IllegalDimension",
  "SchemaMismatch",
  "CollectionNotExists",
  status.INVALID_ARGUMENT,
];
/** Errors that have no code of their own. */
const PERMANENT_TEXT =
  /cannot parse expression|failed to create query plan|field \S+ not exist|invalid max query result window|serialization failure/i;

/**
 * Whether a retry can succeed. Unknown errors count as transient, because a failover causes many different ones. So does an authentication
 * failure after the login: a proxy reports it when it can't reach the root coordinator.
 */
export function isTransient(error: unknown): boolean {
  const { code, number = 0, message } = error as Error & { code?: unknown; number?: number };
  if (error instanceof UnknownCall || isDenied(error) || isTooLarge(error) || isFieldNotLoaded(error))
    return false;
  return !(
    PERMANENT_CODES.includes(code) ||
    PERMANENT_NUMBERS.includes(number) ||
    PERMANENT_TEXT.test(message)
  );
}

/** The user lacks a privilege. */
export function isDenied(error: unknown): boolean {
  const { code, message } = error as Error & { code?: unknown };
  return code === status.PERMISSION_DENIED || code === "PermissionDenied" || /permission deny/i.test(message);
}

/** Above Milvus' quotaAndLimits.limits.maxOutputSize, or above a gRPC message size limit. */
export function isTooLarge(error: unknown): boolean {
  return /maxOutputSize|exceed the limit size|larger than max/i.test((error as Error).message);
}

/** The collection was loaded with `load_fields` (Milvus 2.5, internal/proxy/util.go). */
export function isFieldNotLoaded(error: unknown): boolean {
  return /field \S+ is not loaded|dynamic field not loaded/.test((error as Error).message);
}
