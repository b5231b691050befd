/**
 * What a leader and its learners say to each other: each packet has a type, a number (a transaction, an epoch, or none),
 * and data that the type decides. `M` is the leader, `L` a learner: a follower or an observer.
 *
 * @apache server.quorum.Leader
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Id } from '#05-jute/records/data.js';
import { LearnerInfo, QuorumPacket } from '#05-jute/records/quorum.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

export const PacketType = {
  /** L→M: a client of this learner wants to write. */
  request: 1,
  /** M→L: a transaction, to be logged. */
  proposal: 2,
  /** L→M: the transaction is durable here. */
  ack: 3,
  /** M→L: it is durable at a quorum, and may be applied. */
  commit: 4,
  /** Both: I am alive. The answer tells which clients were heard. */
  ping: 5,
  /** L→M: is this session open? M→L: the answer. */
  revalidate: 6,
  /** M→L: all that was committed before you asked has been sent to you. */
  sync: 7,
  /** M→L: a transaction that is committed already, for those that have no vote. */
  inform: 8,
  commitAndActivate: 9,
  /** M→L: you have my history now; if you make it yours, say so. */
  newLeader: 10,
  /** L→M: the first word of one that has a vote. */
  followerInfo: 11,
  /** M→L: a quorum has made it theirs. Serve. */
  upToDate: 12,
  /** M→L: you lack only what follows. */
  diff: 13,
  /** M→L: forget what comes after this transaction. */
  trunc: 14,
  /** M→L: forget everything; here is my whole tree. */
  snap: 15,
  /** L→M: the first word of one that has no vote. */
  observerInfo: 16,
  /** M→L: the new epoch. */
  leaderInfo: 17,
  /** L→M: I promise to listen to no earlier one; and this is how far my history goes. */
  ackEpoch: 18,
  informAndActivate: 19,
} as const;

/** The version of the protocol that both sides name. */
export const PROTOCOL_VERSION = 0x1_0000;

/** What is sent in place of an epoch by a learner that has promised to take part in it before: it does not count again. */
export const EPOCH_ALREADY_ACCEPTED = -1;

export const epochZxid = (epoch: bigint): Zxid => zxid(epoch << 32n);

/** The number of a packet that is about no transaction. */
const NO_PACKET_ZXID = zxid(-1n);

/** In the form in which it goes over the wire. */
export function encodePacket(
  type: number,
  packetZxid: Zxid = NO_PACKET_ZXID,
  data: Uint8Array | null = null,
  authinfo: Id[] | null = null,
): Buffer {
  const archive = new BinaryOutputArchive(PACKET_OVERHEAD_BYTES + (data?.length ?? 0));
  QuorumPacket.write(archive, { type, zxid: packetZxid, data: data as Buffer | null, authinfo });
  return archive.bytes();
}

/** What an encoded packet says, without its identities. */
export function peekPacket(packet: Buffer): { readonly type: number; readonly zxid: Zxid; readonly data: Buffer } {
  const lengthBytes = Math.max(0, packet.readInt32BE(DATA_OFFSET));
  const data = packet.subarray(DATA_OFFSET + 4, DATA_OFFSET + 4 + lengthBytes);
  return { type: packet.readInt32BE(0), zxid: zxid(packet.readBigInt64BE(4)), data };
}

/** Behind type and number. */
const DATA_OFFSET = 12;

/** What PROPOSAL and INFORM bring. */
export const txnOf = ({ zxid: packetZxid, data }: QuorumPacket): LoggedTxn => ({
  zxid: packetZxid,
  bytes: data ?? NO_BYTES,
});

/** Type, number, the length of the data, and no identities. */
const PACKET_OVERHEAD_BYTES = 20;

/** The data of FOLLOWERINFO and OBSERVERINFO. */
export function encodeLearnerInfo(serverid: bigint, configVersion: bigint): Buffer {
  const archive = new BinaryOutputArchive(20);
  LearnerInfo.write(archive, { serverid, protocolVersion: PROTOCOL_VERSION, configVersion });
  return archive.bytes();
}

/** Four bytes: a version, or an epoch. */
export function encodeInt(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
