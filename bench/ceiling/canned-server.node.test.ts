import type { Buffer } from 'node:buffer';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { connectFrame } from '../load/handshake.js';
import { headerOnlyTemplate } from '../load/request-ring.js';
import { CannedServer } from './canned-server.node.js';
import { GroupCommitLog } from './group-commit-log.node.js';

test.each(['setData', 'create', 'delete', 'multi', 'closeSession'] as const)(
  'a new session and %s wait for their own sync, and reads wait only for earlier writes',
  async (write) => {
    const syncs: (() => void)[] = [];
    const xids: number[] = [];
    const socket = new Duplex({
      read(): void {},
      write(reply: Buffer, _encoding, done): void {
        xids.push(reply.readInt32BE(4));
        done();
      },
    });
    new CannedServer(new GroupCommitLog({ write() {}, sync: (_, onDurable) => syncs.push(onDurable) })).serve(socket);
    const send = (type: OpCode, xid: number): boolean => socket.emit('data', headerOnlyTemplate(type, xid).frame);

    socket.emit('data', connectFrame());
    await nextTurn();
    expect(xids).toEqual([]);
    syncs[0]?.();
    send(OpCode.exists, 1);
    send(OpCode.setData, 2);
    send(OpCode.setData, 3);
    await nextTurn();
    send(OpCode.exists, 4);
    send(OpCode[write], 5);
    expect(xids).toEqual([0, 1]);
    syncs[1]?.();
    await nextTurn();
    expect(xids).toEqual([0, 1, 2, 3, 4]);
    syncs[2]?.();
    expect(xids).toEqual([0, 1, 2, 3, 4, 5]);
  },
);
