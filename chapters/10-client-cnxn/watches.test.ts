/** Tests of restoring watches after a reconnect, and of removing them. */
import { describe, expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { SetWatches } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ClientFixture, replyWithData } from '#testing/fixtures/client-fixture.js';

test('watches are restored with their chroot prefix, except for the config watch', async () => {
  const stage = new ClientFixture();
  const server = await stage.server({ onRequest: (connection, { xid }) => replyWithData(connection, xid, '') });
  const zk = await stage.connect('server/app');
  stage.recordOutcome('data', zk.getData('/data', { watch: true }));
  stage.recordOutcome('config', zk.getConfig({ watch: true }));
  await stage.runFor(10);
  server.last.connection.destroy();
  await stage.until(() => server.connections.length === 2 && server.last.requests.length === 1);
  const [setWatches] = server.last.requests;
  expect(SetWatches.read(new BinaryInputArchive(setWatches?.body as Buffer))).toMatchObject({
    dataWatches: ['/app/data', '/zookeeper/config'],
  });
  stage.observed.length = 0;
  server.last.sendEvent('NodeDataChanged', '/app/data');
  server.last.sendEvent('NodeDataChanged', '/zookeeper/config');
  await stage.runFor(10);
  expect(stage.observed).toEqual(['NodeDataChanged /data', 'NodeDataChanged /zookeeper/config']);
});

test('relativeZxid does not advance until every SetWatches batch has been acknowledged', async () => {
  const stage = new ClientFixture();
  const server = await stage.server({
    onRequest: (connection, { xid, type }) => {
      if (type === OpCode.getData) return replyWithData(connection, xid, '');
      // The second connection closes after the reply to the first batch.
      if (connection === server.connections[1] && connection.requests.length > 1) connection.connection.end();
      else connection.reply(xid, 90);
    },
  });
  const zk = await stage.connect('server');
  const paths = ['a', 'b'].map((name) => `/${name.repeat(70_000)}`);
  for (const path of paths) await stage.simulation.settle(zk.getData(path, { watch: stage.watcher }));
  server.last.connection.destroy();
  const namedBy = (index: number): unknown[] =>
    (server.connections[index]?.requests ?? []).map(
      ({ body }) => SetWatches.read(new BinaryInputArchive(body)).relativeZxid,
    );
  await stage.until(() => namedBy(2).length === 2);
  expect(server.last.connectRequest?.lastZxidSeen).toBe(90n);
  expect([namedBy(1), namedBy(2)]).toEqual([
    [5n, 5n],
    [5n, 5n],
  ]);
  await stage.runFor(10);
  server.last.connection.destroy();
  await stage.until(() => namedBy(3).length === 2);
  expect(namedBy(3)).toEqual([90n, 90n]);
});

describe('removing a watch while no server is reachable', () => {
  test.each([true, false])('local: %s', async (local) => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await stage.simulation.settle(zk.getData('/a', { watch: stage.watcher }));
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    stage.simulation.machine('server').kill();
    stage.recordOutcome('removed', zk.removeWatches('/a', { local }));
    await stage.runFor(3000);
    const expected = local ? ['removed ok', 'DataWatchRemoved /a'] : ['removed ConnectionLoss for /a, notDone'];
    expect(stage.observed.slice(2)).toEqual(expected);
    const again = zk.removeWatches('/a', { local: true });
    if (local) await expect(again).rejects.toMatchObject({ code: ErrorCode.NoWatcher });
    else await stage.simulation.settle(again);
  });
});

test('the server-side watch stays until its last watcher is removed', async () => {
  const stage = new ClientFixture();
  const { zk, server } = await stage.connectedPair({
    onRequest: (connection, { xid, type }) =>
      type === OpCode.getData ? replyWithData(connection, xid, '') : connection.reply(xid, 5),
  });
  const other = () => {};
  for (const watch of [stage.watcher, other]) await stage.simulation.settle(zk.getData('/a', { watch }));
  await stage.simulation.settle(zk.removeWatches('/a', { watch: stage.watcher }));
  await stage.simulation.settle(zk.removeWatches('/a', { watch: other }));
  expect(server.last.requests.slice(2).map(({ type }) => type)).toEqual([OpCode.checkWatches, OpCode.removeWatches]);
});
