/**
 * The untyped packet helpers that the first released starters of labs 16 to 19 and 29 import. The lab runner redirects those
 * imports here, so that learners' files keep their grades. They name this file `#29-zab/compat/untyped-packets.js`.
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Id } from '#05-jute/records/data.js';
import { LearnerInfo, QuorumPacket } from '#05-jute/records/quorum.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Request } from '#12-request-processors/request.js';
import { encodePacket as encodeTypedPacket, peekRecord, toRequestPacket } from '#29-zab/channel/packet-codec.js';
import { NO_PACKET_ZXID, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { learnerFile } from './first-release.js';

learnerFile.isFromFirstRelease = true;

export function encodePacket(
  type: number,
  zxid: Zxid = NO_PACKET_ZXID,
  data: Uint8Array | null = null,
  authinfo: Id[] | null = null,
): Buffer {
  const archive = new BinaryOutputArchive(20 + (data?.length ?? 0));
  QuorumPacket.write(archive, { type, zxid, data: data as Buffer | null, authinfo });
  return archive.bytes();
}

export const encodeRequestPacket = (request: Request): Buffer => encodeTypedPacket(toRequestPacket(request));

export function peekPacket(packet: Buffer): { readonly type: number; readonly zxid: Zxid; readonly data: Buffer } {
  const { type, zxid, data } = peekRecord(packet);
  return { type, zxid, data: data ?? Buffer.alloc(0) };
}

export const txnOf = ({ zxid, data }: QuorumPacket): LoggedTxn => ({ zxid, bytes: data ?? Buffer.alloc(0) });

export function encodeLearnerInfo(serverid: bigint, configVersion: bigint): Buffer {
  const archive = new BinaryOutputArchive(20);
  LearnerInfo.write(archive, { serverid, protocolVersion: PROTOCOL_VERSION, configVersion });
  return archive.bytes();
}

export function encodeInt(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
