/**
 * The connection handshake: the first frame in each direction. Both records end with a `readOnly` byte that was added
 * to the protocol later. Older peers omit it, so a server sends it only to a client that sent one.
 *
 * @apache compat.ProtocolManager
 */
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { type ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';

export const SESSION_PASSWORD_BYTES = 16;

export interface ReceivedConnectRequest {
  readonly request: ConnectRequest;
  /** Whether the client sent the `readOnly` byte, and therefore expects one in the response. */
  readonly hasReadOnlyField: boolean;
}

/**
 * Reads a client's first frame: 45 bytes, or 44 from clients older than 3.4.
 * @throws {ArchiveError} if the frame is truncated
 */
export function readConnectRequest(archive: BinaryInputArchive): ReceivedConnectRequest {
  const protocolVersion = archive.readInt();
  const lastZxidSeen = archive.readLong() as Zxid;
  const timeOut = archive.readInt();
  const sessionId = archive.readLong() as SessionId;
  const passwd = archive.readBuffer();
  const hasReadOnlyField = archive.remainingBytes > 0;
  const readOnly = hasReadOnlyField && archive.readBoolean();
  return { request: { protocolVersion, lastZxidSeen, timeOut, sessionId, passwd, readOnly }, hasReadOnlyField };
}

/**
 * Reads the server's response: 37 bytes, or 36 without the `readOnly` byte.
 * @throws {ArchiveError} if the frame is truncated
 */
export function readConnectResponse(archive: BinaryInputArchive): ConnectResponse {
  return {
    protocolVersion: archive.readInt(),
    timeOut: archive.readInt(),
    sessionId: archive.readLong() as SessionId,
    passwd: archive.readBuffer(),
    readOnly: archive.remainingBytes > 0 && archive.readBoolean(),
  };
}

/** @param hasReadOnlyField whether the client's request had the `readOnly` byte */
export function writeConnectResponse(
  archive: BinaryOutputArchive,
  response: ConnectResponse,
  hasReadOnlyField: boolean,
): void {
  ConnectResponse.write(archive, response);
  if (!hasReadOnlyField) archive.position -= 1;
}
