/** Checks that the stack trace of a library error includes the application frame that awaited the call. */

import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { sessionId } from '#06-network-protocol/ids.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { startServer } from '#commands/server/start-server.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

const calls: [string, (zk: ZooKeeper, port: number) => Promise<unknown>][] = [
  ['NoNode', (zk) => zk.getData('/none')],
  ['NodeExists', (zk) => zk.create('/zookeeper')],
  ['NodeExists', (zk) => zk.multi([{ op: 'create', path: '/zookeeper' }])],
  ['acl[0]: expected an object', (zk) => zk.create('/a', '', { acl: [null as never] })],
  ['BadVersion', (zk) => zk.setData('/', '', 7)],
  ['ConnectionLoss', (zk) => zk.create('/a', 'x'.repeat(2_000_000))],
  ['SessionExpired', (_, port) => connect(`127.0.0.1:${port}`, { session: UNKNOWN_SESSION })],
  ['address already in use', (_, port) => startServer({ port, quiet: true })],
];
const UNKNOWN_SESSION = { id: sessionId(1n), password: Buffer.alloc(16) };

test.each(calls)('%s', async (message, call) => {
  await using server = await startServer({ quiet: true });
  await using zk = await connect(server.connectString, { log: SILENT_LOG });
  async function applicationCaller(): Promise<void> {
    await call(zk, server.port);
  }
  const error = await applicationCaller().then(
    () => null,
    (reason: unknown) => reason as Error,
  );
  expect(error?.message).toContain(message);
  expect(error?.stack).toMatch(/^ +at (async )?applicationCaller .*caller-stack-trace\.test\.ts/m);
});
