/** Prebuilt frames with the sizes of a real server's replies to the workloads. Their bodies are zeros. */
import { Buffer } from 'node:buffer';
import { ConnectResponse, ReplyHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { EventType, KeeperState } from '#06-network-protocol/event-types.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { encodeFrame, LENGTH_BYTES } from '../load/frames.js';
import { CHILDREN, DATA, MULTI_STEPS, WATCHED_PATH } from '../workloads.js';

export interface CannedReply {
  readonly frame: Buffer;
  readonly isWrite: boolean;
}

const STAT_BYTES = 68;
const MULTI_HEADER_BYTES = 9;
const stringBytes = (text: string): number => LENGTH_BYTES + text.length;
const MULTI_STEP_BYTES = MULTI_HEADER_BYTES + stringBytes('/bench/create/00/0-00000000-0');

export const CONNECT_RESPONSE: Buffer = encodeFrame((archive) =>
  ConnectResponse.write(archive, {
    protocolVersion: 0,
    timeOut: 40_000,
    sessionId: sessionId(1n),
    passwd: Buffer.alloc(16),
    readOnly: false,
  }),
);

export const NOTIFICATION: Buffer = encodeFrame((archive) => {
  ReplyHeader.write(archive, { xid: Xid.notification, zxid: zxid(1n), err: 0 });
  WatcherEvent.write(archive, {
    type: EventType.NodeDataChanged,
    state: KeeperState.SyncConnected,
    path: WATCHED_PATH,
  });
});

const HEADER_ONLY = reply('read', 0);
const REPLIES = new Map<number, CannedReply>([
  [OpCode.exists, reply('read', STAT_BYTES)],
  [OpCode.getData, reply('read', LENGTH_BYTES + DATA.length + STAT_BYTES)],
  [OpCode.getChildren, reply('read', LENGTH_BYTES + CHILDREN * stringBytes('00'))],
  [OpCode.sync, reply('read', stringBytes('/bench/data/00'))],
  [OpCode.setData, reply('write', STAT_BYTES)],
  [OpCode.create, reply('write', stringBytes('/bench/create/00/0-00000000'))],
  [OpCode.multi, reply('write', MULTI_STEPS * MULTI_STEP_BYTES + MULTI_HEADER_BYTES)],
  [OpCode.delete, reply('write', 0)],
  [OpCode.closeSession, reply('write', 0)],
]);

export const cannedReplyTo = (opCode: number): CannedReply => REPLIES.get(opCode) ?? HEADER_ONLY;

function reply(kind: 'read' | 'write', bodyBytes: number): CannedReply {
  const frame = encodeFrame((archive) => {
    ReplyHeader.write(archive, { xid: 0, zxid: zxid(1n), err: 0 });
    archive.writeRaw(Buffer.alloc(bodyBytes));
  });
  return { frame, isWrite: kind === 'write' };
}
