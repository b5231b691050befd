/** Rejection of a request before it reaches PrepRequestProcessor. */
import { type ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Request } from '#12-request-processors/request.js';

/** Returns a substitute request that fails with `code` in FIFO client order and consumes no zxid. */
export function toRejectedRequest(request: Request, code: ErrorCode): Request {
  const fail = (): never => {
    throw KeeperException.of(code);
  };
  const operation = { kind: 'read', opcode: request.operation.opcode, decode: fail, writeReply: fail } as const;
  return { ...request, operation, awaitsCommit: false };
}
