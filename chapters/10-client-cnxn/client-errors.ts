/**
 * What can go wrong for a program that uses the client.
 *
 * An operation is done when its promise fulfils. When it does not, the error says what is known: `notDone`, or `unknown`
 * when the request was sent and no answer came. The request may then have been carried out a moment before the
 * connection broke, and only the program can find out, by looking.
 */
import { type ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';

/** What became of an operation that failed. */
export type Outcome = 'notDone' | 'unknown';

/** Which operation failed, and what is known of it. */
export interface FailedOperation {
  /** The name of the method: `setData`. */
  readonly operation: string;
  readonly path: string | undefined;
  /** Whether a server may have seen it. */
  readonly isSent: boolean;
  readonly outcome: Outcome;
}

/**
 * An operation that a server refused, or of which no answer came: ConnectionLoss, SessionExpired, RequestTimeout.
 * @example
 * ```ts
 * try {
 *   await client.create('/orders/17', order);
 * } catch (error) {
 *   if (!(error instanceof OperationError) || error.outcome !== 'unknown') throw error;
 *   // The connection broke. Look whether /orders/17 is there before you create it again.
 * }
 * ```
 */
export class OperationError extends KeeperException implements FailedOperation {
  readonly operation: string;
  readonly isSent: boolean;
  readonly outcome: Outcome;
  /**
   * Whether the connection broke because the request or its answer is longer than the other side takes. Who asks again breaks
   * the next one.
   */
  readonly isTooLong: boolean;

  constructor(code: ErrorCode, failed: FailedOperation & { readonly isTooLong?: boolean }, detail?: string) {
    super(code, failed.path, detail);
    this.operation = failed.operation;
    this.isSent = failed.isSent;
    this.outcome = failed.outcome;
    this.isTooLong = failed.isTooLong ?? false;
  }
}

/** An operation that the program gave up, by the `signal` that it gave along. The signal's reason is the `cause`. */
export class AbortError extends Error implements FailedOperation {
  override readonly name = 'AbortError';
  /** As Node.js has it. */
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

/** A call that can't be right, whatever the state of the ensemble. Nothing was sent. */
export class InvalidArgumentError extends Error {
  override readonly name = 'InvalidArgumentError';
}

/** No server could be connected to in the time that the caller gave. */
export class ConnectError extends Error {
  override readonly name = 'ConnectError';
}

/** The server sent what no server may send. The connection can't be trusted any more. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}

/** How a step of a multi went that did nothing: its error, or 0 when only another step was wrong. */
export interface StepError {
  readonly op: 'error';
  readonly code: ErrorCode;
}

/** A multi of which nothing was done, because one of its steps could not be. Code and path are those of that step. */
export class MultiException extends OperationError {
  /** One for each step. Those after the one that failed have RuntimeInconsistency. */
  readonly results: readonly StepError[];
  /** The first step that failed, counted from 0. */
  readonly failedStep: number;
  constructor(code: ErrorCode, path: string | undefined, failedStep: number, results: readonly StepError[]) {
    super(code, { operation: 'multi', path, isSent: true, outcome: 'notDone' });
    this.failedStep = failedStep;
    this.results = results;
  }
}
