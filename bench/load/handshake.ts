/** The session handshake of the load generator: ConnectRequest and ConnectResponse. */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import type { FrameParser } from '#06-network-protocol/framing.js';
import { NO_SESSION, NO_ZXID } from '#06-network-protocol/ids.js';
import { encodeFrame } from './frames.js';

/** Longer than any run, because the generator sends no pings. This is the default maximum of 20 ticks. */
const SESSION_TIMEOUT_MS = 40_000;

/** Returns a length-prefixed ConnectRequest for a new session. */
export function connectFrame(): Buffer {
  return encodeFrame((archive) =>
    ConnectRequest.write(archive, {
      protocolVersion: 0,
      lastZxidSeen: NO_ZXID,
      timeOut: SESSION_TIMEOUT_MS,
      sessionId: NO_SESSION,
      passwd: null,
      readOnly: false,
    }),
  );
}

/** @throws {Error} if the server rejected the session */
export function assertSessionOpened(frame: FrameParser): void {
  const response = ConnectResponse.read(new BinaryInputArchive(frame.buffer, frame.start, frame.end));
  if (response.timeOut <= 0) throw new Error('the server rejected the session');
}
