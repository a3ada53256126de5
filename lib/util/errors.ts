/** This peer can't do that in its current state (409). */
export class Conflict extends Error {}

/** The request is invalid (400). */
export class BadRequest extends Error {
  readonly statusCode = 400;
}

/** The credential is wrong (401). */
export class Unauthorized extends Error {
  readonly statusCode = 401;
}

/** There is no such thing (404). */
export class NotFound extends Error {
  readonly statusCode = 404;
}

/** It can't be done now, but perhaps in some seconds (503 with Retry-After): no quorum, no leader, or a peer doesn't answer. */
export class Unavailable extends Error {
  readonly statusCode = 503;

  constructor(
    message: string,
    readonly retryAfterSeconds = 2,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** A worker process ended without a result. */
export class WorkerCrashed extends Error {}
