/**
 * The wire format of Zab's packets. No other file builds or parses a payload.
 *
 * On the wire, every packet is the same Jute record, `QuorumPacket`: a type, a zxid, a payload and a list of identities.
 * The type and the direction determine what the other three fields mean.
 *
 * @apache server.quorum.QuorumPacket
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Id } from '#05-jute/records/data.js';
import { LearnerInfo, QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, NO_ZXID, type SessionId, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { peekTxnZxid } from '#06-network-protocol/transactions/txn.js';
import type { Request } from '#12-request-processors/request.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import {
  EPOCH_ALREADY_ACCEPTED,
  epochZxid,
  type LeaderPacket,
  type LearnerInfoPacket,
  type LearnerPacket,
  NO_PACKET_ZXID,
  PacketType,
  type PingPacket,
  PROTOCOL_VERSION,
  packetName,
  type RequestPacket,
  type ZabPacket,
} from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { readLongAt, writeLongAt } from '#runtime/long-halves.js';

/** The type, the zxid and the length of the payload. */
const HEADER_BYTES = 16;
/** The session id, the xid and the opcode, which precede the body of a REQUEST. */
const REQUEST_HEADER_BYTES = 16;
/** The length of a null buffer or list. */
const NULL_LENGTH = -1;
/** Enough for an address and a user, so that the archive rarely has to grow. */
const TYPICAL_IDENTITIES_BYTES = 128;
const LONG_BYTES = 8;
const SERVER_ID_BYTES = LONG_BYTES;
/** A session id and a timeout. */
const SESSION_BYTES = 12;
/** A session id and a boolean. */
const REVALIDATE_RESULT_BYTES = 9;
/** Travels in the identities of LEADERINFO, which Apache's learners ignore. */
const PROGRESS_REQUEST: Id = { scheme: 'zoowalk', id: 'report-progress' };

// ------------------------------------------------------------------------------------------------------ encoding

/** @returns the bytes for `QuorumChannel.send`, which can be sent to any number of servers */
export function encodePacket(packet: ZabPacket): Buffer {
  const { type } = packet;
  switch (type) {
    case PacketType.followerInfo:
    case PacketType.observerInfo:
      return encodeRecord(type, epochZxid(packet.acceptedEpoch), encodeLearnerInfo(packet));
    case PacketType.leaderInfo: {
      const authinfo = packet.wantsProgressReports ? [PROGRESS_REQUEST] : null;
      return encodeRecord(type, epochZxid(packet.epoch), encodeInt(PROTOCOL_VERSION), authinfo);
    }
    case PacketType.ackEpoch:
      return encodeRecord(type, packet.lastZxid, encodeInt(Number(packet.currentEpoch ?? EPOCH_ALREADY_ACCEPTED)));
    case PacketType.snap:
      if (packet.epochStartZxid === undefined) return encodeRecord(type, packet.zxid);
      return encodeRecord(type, packet.epochStartZxid, encodeLong(packet.zxid));
    case PacketType.diff:
    case PacketType.trunc:
    case PacketType.ack:
    case PacketType.commit:
      return encodeRecord(type, packet.zxid);
    case PacketType.newLeader: {
      const { epoch, configuration } = packet;
      return encodeRecord(type, epochZxid(epoch), configuration === null ? null : Buffer.from(configuration));
    }
    case PacketType.upToDate:
      return encodeRecord(type, NO_PACKET_ZXID);
    case PacketType.request: {
      const marker = packet.isGlobalSession ? NO_ZXID : NO_PACKET_ZXID;
      return encodeRecord(type, marker, encodeRequest(packet), packet.identities && [...packet.identities]);
    }
    case PacketType.proposal:
    case PacketType.inform:
      return encodeRecord(type, packet.txn.zxid, packet.txn.bytes);
    case PacketType.commitAndActivate:
      return encodeRecord(type, packet.zxid, encodeLong(packet.designatedLeaderId));
    case PacketType.informAndActivate: {
      const { txn, designatedLeaderId } = packet;
      return encodeRecord(type, txn.zxid, Buffer.concat([encodeLong(designatedLeaderId), txn.bytes]));
    }
    case PacketType.ping:
      return encodeRecord(type, packet.zxid, 'sessions' in packet ? packet.sessions : encodeMovedSession(packet));
    case PacketType.revalidate: {
      const data =
        'result' in packet ? packet.result : encodeSessions([{ id: packet.sessionId, timeoutMs: packet.timeoutMs }]);
      return encodeRecord(type, NO_PACKET_ZXID, data);
    }
    case PacketType.sync:
      return encodeRecord(type, NO_ZXID);
    default:
      return type satisfies never;
  }
}

/**
 * The REQUEST that forwards a client's request.
 * @apache server.quorum.Learner#request
 */
export function toRequestPacket({ session, xid, operation, raw, identities }: Request): RequestPacket {
  // A createSession comes from the connection handshake and has no client record. Its body is the session timeout.
  const { opcode, body } = raw ?? { opcode: operation.opcode, body: encodeInt(session.timeoutMs) };
  const packet = { type: PacketType.request, sessionId: session.id, xid, opcode, body, identities };
  return session.isGlobal ? { ...packet, isGlobalSession: true } : packet;
}

function encodeRecord(
  type: number,
  packetZxid: Zxid,
  data: Buffer | null = null,
  authinfo: Id[] | null = null,
): Buffer {
  if (authinfo === null) return encodeRecordWithoutIdentities(type, packetZxid, data);
  const archive = new BinaryOutputArchive(HEADER_BYTES + (data?.length ?? 0) + TYPICAL_IDENTITIES_BYTES);
  QuorumPacket.write(archive, { type, zxid: packetZxid, data, authinfo });
  return archive.bytes();
}

/** The same bytes as `QuorumPacket.write`. Every write takes several such packets, and an archive costs more than each. */
function encodeRecordWithoutIdentities(type: number, packetZxid: Zxid, data: Buffer | null): Buffer {
  const dataEnd = HEADER_BYTES + (data?.length ?? 0);
  const bytes = Buffer.allocUnsafe(dataEnd + 4);
  bytes.writeInt32BE(type, 0);
  writeLongAt(bytes, 4, packetZxid);
  bytes.writeInt32BE(data?.length ?? NULL_LENGTH, HEADER_BYTES - 4);
  if (data !== null) bytes.set(data, HEADER_BYTES);
  bytes.writeInt32BE(NULL_LENGTH, dataEnd);
  return bytes;
}

function encodeLearnerInfo({ info }: LearnerInfoPacket): Buffer | null {
  if (info === null) return null;
  const archive = new BinaryOutputArchive(20);
  const { serverId: serverid, protocolVersion, configVersion } = info;
  LearnerInfo.write(archive, { serverid, protocolVersion, configVersion });
  return archive.bytes();
}

function encodeRequest(request: RequestPacket): Buffer {
  const bytes = Buffer.allocUnsafe(REQUEST_HEADER_BYTES + request.body.length);
  writeLongAt(bytes, 0, request.sessionId);
  bytes.writeInt32BE(request.xid, 8);
  bytes.writeInt32BE(request.opcode, 12);
  bytes.set(request.body, REQUEST_HEADER_BYTES);
  return bytes;
}

function encodeInt(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function encodeLong(value: bigint): Buffer {
  const bytes = Buffer.alloc(LONG_BYTES);
  bytes.writeBigInt64BE(value);
  return bytes;
}

// ------------------------------------------------------------------------------------------------------ decoding

interface PacketFrom {
  readonly leader: LeaderPacket;
  readonly learner: LearnerPacket;
}

const DECODERS: { readonly [Sender in keyof PacketFrom]: (record: QuorumPacket) => PacketFrom[Sender] } = {
  leader: decodeFromLeader,
  learner: decodeFromLearner,
};

/**
 * Interprets a record that a `QuorumChannel` has read. Buffers in the result are views of the record's payload.
 * @throws {ChannelError} if the payload is malformed, or if that kind of sender never sends this type
 */
export function decodePacket<Sender extends keyof PacketFrom>(
  record: QuorumPacket,
  sender: Sender,
): PacketFrom[Sender] {
  return DECODERS[sender](record);
}

function decodeFromLeader(record: QuorumPacket): LeaderPacket {
  const { type, zxid: packetZxid, data, authinfo } = record;
  // biome-ignore lint/plugin: any number can arrive on the wire, and the default rejects it
  switch (type) {
    case PacketType.leaderInfo:
      return { type, epoch: epochOf(packetZxid), wantsProgressReports: authinfo?.some(isProgressRequest) ?? false };
    case PacketType.snap:
      if (data?.length !== LONG_BYTES) return { type, zxid: packetZxid };
      return { type, zxid: zxid(readLongAt(data, 0)), epochStartZxid: packetZxid };
    case PacketType.diff:
    case PacketType.trunc:
    case PacketType.commit:
    case PacketType.ping:
      return { type, zxid: packetZxid, ...decodeMovedSession(data) };
    case PacketType.newLeader:
      // Apache's learners also treat a payload of one byte as no configuration.
      return { type, epoch: epochOf(packetZxid), configuration: data && data.length > 1 ? data.toString() : null };
    case PacketType.upToDate:
    case PacketType.sync:
      return { type };
    case PacketType.proposal:
    case PacketType.inform:
      return { type, txn: toLoggedTxn(record, requirePayload(record, 1)) };
    case PacketType.commitAndActivate:
      return { type, zxid: packetZxid, designatedLeaderId: decodeServerId(requirePayload(record, SERVER_ID_BYTES)) };
    case PacketType.informAndActivate: {
      const payload = requirePayload(record, SERVER_ID_BYTES + 1);
      const txn = toLoggedTxn(record, payload.subarray(SERVER_ID_BYTES));
      return { type, txn, designatedLeaderId: decodeServerId(payload) };
    }
    case PacketType.revalidate:
      return { type, result: requirePayload(record, 1) };
    default:
      throw unexpectedPacket(record);
  }
}

function decodeFromLearner(record: QuorumPacket): LearnerPacket {
  const { type, zxid: packetZxid, data, authinfo } = record;
  // biome-ignore lint/plugin: any number can arrive on the wire, and the default rejects it
  switch (type) {
    case PacketType.followerInfo:
    case PacketType.observerInfo:
      return { type, acceptedEpoch: epochOf(packetZxid), info: data && decodeLearnerInfo(data) };
    case PacketType.ackEpoch: {
      const epoch = data && data.length >= 4 ? data.readInt32BE() : EPOCH_ALREADY_ACCEPTED;
      return { type, lastZxid: packetZxid, currentEpoch: epoch === EPOCH_ALREADY_ACCEPTED ? null : BigInt(epoch) };
    }
    case PacketType.ack:
      return { type, zxid: packetZxid };
    case PacketType.request: {
      const payload = requirePayload(record, REQUEST_HEADER_BYTES);
      return {
        type,
        sessionId: sessionId(readLongAt(payload, 0)),
        xid: payload.readInt32BE(8),
        opcode: payload.readInt32BE(12),
        body: payload.subarray(REQUEST_HEADER_BYTES),
        identities: authinfo,
        ...(packetZxid === NO_ZXID && { isGlobalSession: true }),
      };
    }
    case PacketType.ping:
      return { type, zxid: packetZxid, sessions: data };
    case PacketType.revalidate: {
      const { id, timeoutMs } = decodeSession(requirePayload(record, SESSION_BYTES), 0);
      return { type, sessionId: id, timeoutMs };
    }
    default:
      throw unexpectedPacket(record);
  }
}

/** A learner orders transactions by the packet's zxid, and applies them with the header's, so the two must agree. */
function toLoggedTxn({ type, zxid: packetZxid }: QuorumPacket, bytes: Buffer): LoggedTxn {
  const headerZxid = peekTxnZxid(bytes);
  if (headerZxid === null || headerZxid === packetZxid) return { zxid: packetZxid, bytes };
  throw malformedPacket(type, `its zxid is 0x${hex(packetZxid)}, but its transaction has 0x${hex(zxid(headerZxid))}`);
}

/** Each version of the protocol has appended a field. A field that an older server omits is 0. */
const decodeLearnerInfo = (data: Buffer): LearnerInfoPacket['info'] => ({
  serverId: data.length >= 8 ? decodeServerId(data) : serverId(0n),
  protocolVersion: data.length >= 12 ? data.readInt32BE(8) : 0,
  configVersion: data.length >= 20 ? data.readBigInt64BE(12) : 0n,
});

const decodeServerId = (data: Buffer): ServerId => serverId(data.readBigInt64BE());

const isProgressRequest = ({ scheme, id }: Id): boolean =>
  scheme === PROGRESS_REQUEST.scheme && id === PROGRESS_REQUEST.id;

function requirePayload({ type, data }: Pick<QuorumPacket, 'type' | 'data'>, minBytes: number): Buffer {
  if (data !== null && data.length >= minBytes) return data;
  throw malformedPacket(type, `${data?.length ?? 0} bytes of data, expected at least ${minBytes}`);
}

const malformedPacket = (type: number, problem: string): ChannelError =>
  new ChannelError(`sent a malformed ${packetName(type)}: ${problem}`);

/** The error for a packet that the protocol does not allow at this point. */
export function unexpectedPacket({ type }: { readonly type: number }, ...expectedTypes: number[]): ChannelError {
  if (expectedTypes.length === 0) return new ChannelError(`sent an unexpected ${packetName(type)}`);
  return new ChannelError(`sent ${packetName(type)} instead of ${expectedTypes.map(packetName).join(' or ')}`);
}

/** The record in the result of `encodePacket`, without its identities. The payload is not copied. */
export function peekRecord(encoded: Buffer): QuorumPacket {
  const lengthBytes = encoded.readInt32BE(HEADER_BYTES - 4);
  const data = lengthBytes < 0 ? null : encoded.subarray(HEADER_BYTES, HEADER_BYTES + lengthBytes);
  return { type: encoded.readInt32BE(0), zxid: zxid(encoded.readBigInt64BE(4)), data, authinfo: null };
}

// ---------------------------------------------------------------------------------------------- session payloads
// A follower or an observer passes these two payloads between its connection and its request chain as bytes.

export interface SessionTimeout {
  readonly id: SessionId;
  readonly timeoutMs: number;
}

/** The `sessions` of a PING reply. */
export function encodeSessions(sessions: Iterable<SessionTimeout>): Buffer {
  const archive = new BinaryOutputArchive(SESSION_BYTES);
  for (const { id, timeoutMs } of sessions) {
    archive.writeLong(id);
    archive.writeInt(timeoutMs);
  }
  return archive.bytes();
}

/** @throws {ChannelError} (before the first session) if the list is malformed */
export function* decodeSessions(data: Buffer | null): Generator<SessionTimeout> {
  if (data === null) return;
  if (data.length % SESSION_BYTES !== 0) {
    throw malformedPacket(PacketType.ping, `${data.length} bytes of data, expected a multiple of ${SESSION_BYTES}`);
  }
  for (let offset = 0; offset < data.length; offset += SESSION_BYTES) yield decodeSession(data, offset);
}

const decodeSession = (data: Buffer, offset: number): SessionTimeout => ({
  id: sessionId(data.readBigInt64BE(offset)),
  timeoutMs: data.readInt32BE(offset + 8),
});

const encodeMovedSession = ({ movedSession: id }: PingPacket): Buffer | null =>
  id === undefined ? null : encodeSessions([{ id, timeoutMs: 0 }]);

export const decodeMovedSession = (data: Buffer | null): Pick<PingPacket, 'movedSession'> =>
  data?.length === SESSION_BYTES ? { movedSession: decodeSession(data, 0).id } : {};

export interface RevalidateResult {
  readonly sessionId: SessionId;
  readonly isOpen: boolean;
}

/** The `result` of a REVALIDATE reply. */
export function encodeRevalidateResult(result: RevalidateResult): Buffer {
  const archive = new BinaryOutputArchive(REVALIDATE_RESULT_BYTES);
  archive.writeLong(result.sessionId);
  archive.writeBoolean(result.isOpen);
  return archive.bytes();
}

/** @throws {ChannelError} if the result is malformed */
export function decodeRevalidateResult(data: Buffer): RevalidateResult {
  requirePayload({ type: PacketType.revalidate, data }, REVALIDATE_RESULT_BYTES);
  return { sessionId: sessionId(data.readBigInt64BE()), isOpen: data[8] !== 0 };
}
