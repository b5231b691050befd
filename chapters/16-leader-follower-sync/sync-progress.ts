/**
 * Progress reports during a long synchronization, an extension of Apache's protocol.
 *
 * A leader only sees what its socket accepts. Kernel buffers and proxies hold megabytes, and on a slow link the learner may
 * still be reading those long after the leader's last write. So the learner sends a PING for every 64 KiB that it receives,
 * until NEWLEADER. Apache's leader would reject that PING, so the learner sends it only if LEADERINFO asks for it, in a field
 * that Apache's learners ignore.
 */
import type { Buffer } from 'node:buffer';
import type { Id } from '#05-jute/records/data.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { encodePacket, peekPacket } from '#29-zab/quorum-packets.js';

export const PROGRESS_INTERVAL_BYTES = 0x1_0000;

const PROGRESS_REQUEST_ID: Id = { scheme: 'zoowalk', id: 'report-progress' };

/** @returns the same LEADERINFO, with the request for progress reports */
export function withProgressRequest(leaderInfo: Buffer): Buffer {
  const { type, zxid, data } = peekPacket(leaderInfo);
  return encodePacket(type, zxid, data, [PROGRESS_REQUEST_ID]);
}

export const hasProgressRequest = ({ authinfo }: QuorumPacket): boolean =>
  authinfo?.some(({ scheme, id }) => scheme === PROGRESS_REQUEST_ID.scheme && id === PROGRESS_REQUEST_ID.id) ?? false;
