/** Turns connection failures into helpful messages, and logs each distinct message once per outage. */

import { type Address, type Log, NetworkError } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameLengthError } from '#06-network-protocol/framing.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import { formatAddress } from '#runtime/network-error.js';
import { SaslError } from '#security/sasl/digest-md5.js';

const REPLY_HEADER_BYTES = 16;

/**
 * Detects a server that answered the ConnectRequest with an ordinary reply header. A read-only Apache server does this
 * when it cannot create sessions.
 * @throws {ProtocolError} if the frame is such a rejection
 */
export function throwIfSessionRejected(archive: BinaryInputArchive): void {
  if (archive.remainingBytes !== REPLY_HEADER_BYTES) return;
  const { err } = ReplyHeader.read(archive);
  const isReadOnly = err === ErrorCode.NotReadOnly;
  const detail = isReadOnly
    ? ': it is read-only, and a read-only server needs localSessionsEnabled=true to create sessions'
    : '';
  throw new ProtocolError(`the server refused the session with ${errorCodeName(err)}${detail}`);
}

/** @returns the detail for the request's error; null unless the connection failed because a reply was too large */
export function describeOversizedReply(reason: Error, maxFrameBytes: number): string | null {
  if (!(reason instanceof FrameLengthError) || reason.lengthBytes <= 0) return null;
  return `the reply is ${reason.lengthBytes} bytes, but the client accepts at most ${maxFrameBytes} (maxFrameBytes)`;
}

/** Whether the client was waiting for the ConnectResponse, for a SASL reply, or for neither. */
type HandshakeStep = 'associating' | 'loggingIn' | null;

export class ConnectionFailures {
  last: Error | null = null;
  private readonly log: Log;
  /** The messages logged since the last successful connection. */
  private readonly logged = new Set<string>();

  constructor(log: Log) {
    this.log = log;
  }

  record(address: Address, reason: Error, step: HandshakeStep): void {
    // Network errors already include the address.
    this.last =
      reason instanceof NetworkError ? reason : new Error(`${formatAddress(address)}: ${explain(reason, step)}`);
  }

  /** @param session the session's name, used as the log prefix */
  logLast(session: string): void {
    const message = this.last?.message ?? '';
    if (this.logged.has(message)) return;
    this.logged.add(message);
    this.log.warn(`${session}: ${message}`);
  }

  /** Called after a successful connection, so that the next outage is logged again. */
  reset(): void {
    this.logged.clear();
  }
}

function explain(reason: Error, step: HandshakeStep): string {
  // A ConnectResponse is short, so an invalid frame length here means another protocol, such as HTTP or TLS.
  if (step === 'associating' && reason instanceof FrameLengthError)
    return 'the peer is not a plaintext ZooKeeper server; check the port and the TLS settings';
  if (step === 'loggingIn' && !(reason instanceof SaslError))
    return `${reason.message} during SASL authentication; some servers do this when the password is wrong`;
  return reason.message;
}
