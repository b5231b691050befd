/** Turns a REQUEST packet back into the request that a client sent to a learner. */

import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { serverIdOf } from '#09-session-creation/session-handshake.js';
import type { SessionTracker } from '#11-session-buckets/session-tracker.js';
import { decodeRequest, unimplementedWrite } from '#12-request-processors/operations/operation-table.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import { forwardedSizeBytes, overheadBytes, type Request } from '#12-request-processors/request.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { RequestPacket } from '#29-zab/quorum-packets.js';

/** A createSession request also adds its session to `sessions`. @throws {ArchiveError} if the packet is malformed */
export function decodeLearnerRequest(
  member: EnsembleMember,
  sessions: SessionTracker,
  learnerId: ServerId,
  packet: RequestPacket,
): Request {
  const { session, operation, record } = decodeBody(member, sessions, learnerId, packet);
  const identities = packet.identities ?? [];
  // The same fields in the same order as in a client's request, so that V8 optimizes the chain for one shape.
  return {
    requester: null,
    session,
    identities,
    xid: packet.xid,
    operation,
    record,
    owner: learnerId,
    raw: null,
    receivedMs: member.world.clock.monotonicMs(),
    largeBytes: 0,
    sizeBytes: forwardedSizeBytes(packet.body.length, identities) + overheadBytes(record, identities),
    reservation: null,
    awaitsCommit: true,
    txn: null,
  };
}

function decodeBody(
  member: EnsembleMember,
  sessions: SessionTracker,
  owner: ServerId,
  { sessionId: id, opcode, body, isGlobalSession }: RequestPacket,
): Pick<Request, 'session' | 'operation' | 'record'> {
  const archive = new BinaryInputArchive(body, 0, body.length, body.length);
  if (opcode === OpCode.createSession) {
    const session = sessions.track(id, archive.readInt());
    session.owner = owner;
    return { session, operation: createSession, record: null };
  }
  const session = sessions.get(id) ?? {
    id,
    timeoutMs: 0,
    isClosing: isGlobalSession ?? !mayBeLocal(member, id),
    owner,
  };
  if (opcode === OpCode.closeSession) return { session, operation: closeSession, record: null };
  const decoded = decodeRequest(opcode, archive);
  // An unknown operation still needs a transaction, because the learner waits for one before it continues.
  if (decoded?.operation.kind !== 'write') return { session, operation: unimplementedWrite, record: null };
  return { session, operation: decoded.operation, record: decoded.record };
}

/** A local session of another server is open although the leader does not track it. */
const mayBeLocal = ({ id: leaderId, quorumSettings }: EnsembleMember, id: SessionId): boolean =>
  quorumSettings.localSessionsEnabled && serverIdOf(id) !== Number(BigInt.asUintN(8, leaderId));
