/** Helpers for the errors that a series of requests has to expect, because other clients change the same nodes. */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';

export const hasErrorCode = (error: unknown, code: ErrorCode): boolean =>
  error instanceof KeeperException && error.code === code;

/** A `catch` handler that turns NoNode into null and rethrows any other error. */
export function ignoreNoNode(error: unknown): null {
  if (hasErrorCode(error, ErrorCode.NoNode)) return null;
  throw error;
}
