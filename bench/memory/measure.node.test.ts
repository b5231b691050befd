import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { CONNECT_RESPONSE } from '../ceiling/canned-replies.js';
import { encodeFrame } from '../load/frames.js';
import { IdleSession } from './measure.node.js';

test('a watch on a nonexistent node counts, but a refused one fails the run', async () => {
  await setWatch(ErrorCode.NoNode);
  await expect(setWatch(ErrorCode.NoAuth)).rejects.toThrow('the server returned NoAuth');
});

async function setWatch(err: ErrorCode): Promise<void> {
  const replies = [
    CONNECT_RESPONSE,
    encodeFrame((archive) => ReplyHeader.write(archive, { xid: 1, zxid: zxid(1n), err })),
  ];
  const listener = createServer((socket) => socket.on('data', () => socket.write(replies.shift() ?? '')));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const session = new IdleSession((listener.address() as AddressInfo).port);
  onTestFinished(() => {
    session.close();
    listener.close();
  });
  await session.opened;
  await session.watch(0, 1);
}
