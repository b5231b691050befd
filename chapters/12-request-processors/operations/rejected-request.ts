/** A request that fails for a reason that is known before anybody decides about it. */
import { type ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Request } from '#12-request-processors/request.js';

/** @returns what takes the place of the request: its client is told in its turn, and nothing gets a number in history */
export function toRejectedRequest(request: Request, code: ErrorCode): Request {
  const fail = (): never => {
    throw KeeperException.of(code);
  };
  const operation = { kind: 'read', opcode: request.operation.opcode, decode: fail, writeReply: fail } as const;
  return { ...request, operation, awaitsCommit: false };
}
