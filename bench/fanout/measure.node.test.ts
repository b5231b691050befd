import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { NOTIFICATION } from '../ceiling/canned-replies.js';
import { CannedServer } from '../ceiling/canned-server.node.js';
import { assertCanOpen } from '../load/open-files.node.js';
import { measureFanOut } from './measure.node.js';
import { Watchers } from './watchers.node.js';

test('measures Zoowalk and the ceiling server', async () => {
  const { rounds } = await measureFanOut(3, ['ours', 'ceiling'], { startUpRounds: 1 }, () => {});
  expect(rounds).toMatchObject([[{ sessions: 3 }, { sessions: 3 }]]);
  for (const { lastNotifiedMs } of rounds.flat()) expect(lastNotifiedMs).toBeGreaterThan(0);
});

test('a duplicate notification fails the run', async () => {
  const canned = new CannedServer(null);
  const sockets: Socket[] = [];
  const listener = createServer((socket) => {
    sockets.push(socket);
    canned.serve(socket);
  }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const watchers = new Watchers((listener.address() as AddressInfo).port);
  onTestFinished(() => {
    watchers.close();
    listener.close();
  });
  await watchers.open(45);
  await watchers.timeWrite();
  sockets.at(-1)?.write(NOTIFICATION);
  await expect(watchers.timeWrite()).rejects.toThrow('1 of 45 sessions did not get exactly one');
});

test('a low open-file limit is reported with the command that raises it', () => {
  expect(() => assertCanOpen(1000, 1024)).toThrow('ulimit -n 1200');
  assertCanOpen(1000, 1200);
});
