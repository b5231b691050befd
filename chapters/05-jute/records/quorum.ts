/**
 * Generated from quorum.jute. Do not edit. To regenerate, run:
 *     npm run jute
 *
 * The protocol between the servers of an ensemble.
 */
import type { Buffer } from 'node:buffer';
import type { RecordType } from '#04-serialization/record-type.js';
import { Id } from '#05-jute/records/data.js';
import type { Zxid } from '#06-network-protocol/ids.js';

/**
 * A learner's identity: the payload of FOLLOWERINFO and OBSERVERINFO.
 *
 * @apache server.quorum.LearnerInfo
 */
export interface LearnerInfo {
  /** The learner's server ID (myid). */
  serverid: bigint;
  protocolVersion: number;
  /** The version of the latest configuration that the learner has seen. */
  configVersion: bigint;
}

export const LearnerInfo: RecordType<LearnerInfo> = {
  name: 'LearnerInfo',
  fields: [
    { name: 'serverid', type: 'long' },
    { name: 'protocolVersion', type: 'int' },
    { name: 'configVersion', type: 'long' },
  ],
  write(archive, record) {
    archive.writeLong(record.serverid);
    archive.writeInt(record.protocolVersion);
    archive.writeLong(record.configVersion);
  },
  read(archive) {
    return {
      serverid: archive.readLong(),
      protocolVersion: archive.readInt(),
      configVersion: archive.readLong(),
    };
  },
};

/**
 * Every message between a leader and a learner. It is sent without a length prefix.
 *
 * @apache server.quorum.QuorumPacket
 */
export interface QuorumPacket {
  /** The packet type, such as PROPOSAL, ACK, COMMIT or PING. */
  type: number;
  /** A zxid, an epoch or -1, depending on the type. */
  zxid: Zxid;
  /** The payload, whose format depends on the type. */
  data: Buffer | null;
  /** The client's identities, in a request that a learner forwards to the leader. */
  authinfo: Id[] | null;
}

export const QuorumPacket: RecordType<QuorumPacket> = {
  name: 'QuorumPacket',
  fields: [
    { name: 'type', type: 'int' },
    { name: 'zxid', type: 'long' },
    { name: 'data', type: 'buffer' },
    { name: 'authinfo', type: { vector: { record: () => Id } } },
  ],
  write(archive, record) {
    archive.writeInt(record.type);
    archive.writeLong(record.zxid);
    archive.writeBuffer(record.data);
    archive.writeVector(record.authinfo, Id.write);
  },
  read(archive) {
    return {
      type: archive.readInt(),
      zxid: archive.readLong() as Zxid,
      data: archive.readBuffer(),
      authinfo: archive.readVector(Id.read),
    };
  },
};

/**
 * A message in a SASL exchange between servers.
 *
 * @apache server.quorum.QuorumAuthPacket
 */
export interface QuorumAuthPacket {
  /** Distinguishes this packet from the first bytes sent by a server that does not authenticate. */
  magic: bigint;
  /** The status: in progress 0, success 1, error -1. */
  status: number;
  token: Buffer | null;
}

export const QuorumAuthPacket: RecordType<QuorumAuthPacket> = {
  name: 'QuorumAuthPacket',
  fields: [
    { name: 'magic', type: 'long' },
    { name: 'status', type: 'int' },
    { name: 'token', type: 'buffer' },
  ],
  write(archive, record) {
    archive.writeLong(record.magic);
    archive.writeInt(record.status);
    archive.writeBuffer(record.token);
  },
  read(archive) {
    return {
      magic: archive.readLong(),
      status: archive.readInt(),
      token: archive.readBuffer(),
    };
  },
};
