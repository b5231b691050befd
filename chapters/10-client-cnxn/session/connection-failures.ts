/** Why connections, and attempts at them, came to their end: in words that help, and in the log once each. */

import { type Address, type Log, NetworkError } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameLengthError } from '#06-network-protocol/framing.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import { formatAddress } from '#runtime/network-error.js';

const REPLY_HEADER_BYTES = 16;

/**
 * Looks whether a server has answered the ConnectRequest as if it were a request like others. Apache's do so that are cut off
 * from their ensemble and may not give new sessions.
 * @throws {ProtocolError}
 */
export function throwIfSessionRejected(archive: BinaryInputArchive): void {
  if (archive.remainingBytes !== REPLY_HEADER_BYTES) return;
  const { err } = ReplyHeader.read(archive);
  const isReadOnly = err === ErrorCode.NotReadOnly;
  const detail = isReadOnly
    ? ': it can only be read from, and gives sessions then if it has localSessionsEnabled=true'
    : '';
  throw new ProtocolError(`the server gives no session, ${errorCodeName(err)}${detail}`);
}

export class ConnectionFailures {
  last: Error | null = null;
  private readonly log: Log;
  /** Those that the log has since a server last answered. */
  private readonly logged = new Set<string>();

  constructor(log: Log) {
    this.log = log;
  }

  /** @param isFirstResponse whether the server had not said anything before */
  record(address: Address, reason: Error, isFirstResponse: boolean): void {
    // The first answer of a server is short: this is the beginning of HTTP, say, or of TLS.
    const isWrongProtocol = isFirstResponse && reason instanceof FrameLengthError;
    const detail = isWrongProtocol
      ? 'what answers there is no ZooKeeper without TLS; is the port right?'
      : reason.message;
    // The network's errors name the server already.
    this.last = reason instanceof NetworkError ? reason : new Error(`${formatAddress(address)}: ${detail}`);
  }

  /** @param session as the log names it */
  logLast(session: string): void {
    const message = this.last?.message ?? '';
    if (this.logged.has(message)) return;
    this.logged.add(message);
    this.log.warn(`${session}: ${message}`);
  }

  /** A server has answered: from now on, each is news again. */
  reset(): void {
    this.logged.clear();
  }
}
