/**
 * The errors that the client API throws.
 *
 * An operation has taken effect if its promise resolves. If it rejects, the error's `outcome` is either `notDone` or
 * `unknown`. The outcome is unknown when the request was sent but no reply arrived: the server may have applied it just
 * before the connection was lost, and the application has to read the data to find out.
 */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';

/**
 * Whether a failed operation took effect. `notDone`: it did not. `unknown`: the request was sent but no reply arrived,
 * so it may have.
 */
export type Outcome = 'notDone' | 'unknown';

/** Identifies a failed operation and what is known about its outcome. */
export interface FailedOperation {
  /** The name of the client method, such as `setData`. */
  readonly operation: string;
  /** The path that the caller passed, if the operation has one. */
  readonly path: string | undefined;
  /** Whether the request was sent, so that a server may have received it. */
  readonly isSent: boolean;
  /** Whether the operation may have taken effect. */
  readonly outcome: Outcome;
}

/**
 * An operation failed. Either the server returned an error code, or no reply arrived (ConnectionLoss, SessionExpired,
 * RequestTimeout). Check `outcome` before retrying a write that is not idempotent.
 * @example
 * ```ts
 * try {
 *   await client.create('/orders/17', order);
 * } catch (error) {
 *   if (!(error instanceof OperationError) || error.outcome !== 'unknown') throw error;
 *   // The create may have succeeded. Check whether /orders/17 exists before retrying.
 * }
 * ```
 */
export class OperationError extends KeeperException implements FailedOperation {
  readonly operation: string;
  readonly isSent: boolean;
  readonly outcome: Outcome;
  /**
   * Whether the connection was lost because the request or its reply exceeded the receiver's frame size limit. Do not
   * retry such an operation: it would close the next connection too.
   */
  readonly isTooLong: boolean;
  /** The size of the request if it was sent but no reply arrived; otherwise 0. */
  readonly requestBytes: number;

  constructor(
    code: ErrorCode,
    failed: FailedOperation & { readonly isTooLong?: boolean; readonly requestBytes?: number },
    detail?: string,
  ) {
    super(code, failed.path, detail);
    this.operation = failed.operation;
    this.isSent = failed.isSent;
    this.outcome = failed.outcome;
    this.isTooLong = failed.isTooLong ?? false;
    this.requestBytes = failed.requestBytes ?? 0;
  }
}

/** The errors after which the same request may succeed. */
const TRANSIENT_CODES: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.ConnectionLoss,
  ErrorCode.RequestTimeout,
  ErrorCode.OperationTimeout,
  ErrorCode.SessionMoved,
  ErrorCode.ThrottledOp,
  // The client is already searching for a writable server.
  ErrorCode.NotReadOnly,
]);

/** @returns whether the same request may succeed if it is retried */
export const isTransientError = (error: unknown): error is OperationError =>
  error instanceof OperationError && TRANSIENT_CODES.has(error.code) && !error.isTooLong;

/**
 * An operation was canceled through its `signal`. `cause` is the signal's reason. If the request had already been sent,
 * `outcome` is `unknown` and the operation may still take effect.
 */
export class AbortError extends Error implements FailedOperation {
  override readonly name = 'AbortError';
  /** The code that Node.js uses for its own abort errors. */
  readonly code = 'ABORT_ERR';
  readonly operation: string;
  readonly path: string | undefined;
  readonly isSent: boolean;
  readonly outcome: Outcome;

  constructor(failed: FailedOperation, cause: unknown) {
    const description = failed.path === undefined ? failed.operation : `${failed.operation} for ${failed.path}`;
    super(`${description} was aborted${failed.isSent ? ' after it was sent' : ''}`, { cause });
    this.operation = failed.operation;
    this.path = failed.path;
    this.isSent = failed.isSent;
    this.outcome = failed.outcome;
  }
}

/** An argument or option is invalid, regardless of the state of the ensemble. No request was sent. */
export class InvalidArgumentError extends Error {
  override readonly name = 'InvalidArgumentError';
  /** The code that Node.js uses for its own invalid arguments. */
  readonly code = 'ERR_INVALID_ARG_VALUE';
}

/** `connect` could not establish a session within its timeout. The message includes the last connection error. */
export class ConnectError extends Error {
  override readonly name = 'ConnectError';
  readonly code = 'ERR_ZOOKEEPER_CONNECT';
}

/** The server violated the wire protocol, so the connection must be closed. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
  readonly code = 'ERR_ZOOKEEPER_PROTOCOL';
}

/**
 * The result of a `multi` step that had no effect. `code` is the step's error, or 0 if the step was valid but a later
 * one failed.
 */
export interface StepError {
  readonly op: 'error';
  readonly code: ErrorCode;
}

/** A `multi` was rolled back because one of its steps failed. `code` and `path` are those of the failed step. */
export class MultiException extends OperationError {
  /** One result per step. Steps after the failed one have the code RuntimeInconsistency. */
  readonly results: readonly StepError[];
  /** The zero-based index of the first step that failed. */
  readonly failedStep: number;
  constructor(
    code: ErrorCode,
    path: string | undefined,
    failedStep: number,
    results: readonly StepError[],
    detail?: string,
  ) {
    super(code, { operation: 'multi', path, isSent: true, outcome: 'notDone' }, detail);
    this.failedStep = failedStep;
    this.results = results;
  }
}
