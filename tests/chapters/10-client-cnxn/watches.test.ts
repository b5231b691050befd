/** Tests of restoring watches after a reconnect, and of removing them. */
import { describe, expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { SetWatches } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';

test('watches are restored with their chroot prefix, except for the config watch', async () => {
  const fixture = new ClientFixture();
  const server = await fixture.server({ onRequest: (connection, { xid }) => replyWithData(connection, xid, '') });
  const zk = await fixture.connect('server/app');
  fixture.recordOutcome('data', zk.getData('/data', { watch: true }));
  fixture.recordOutcome('config', zk.getConfig({ watch: true }));
  await fixture.runFor(10);
  server.last.connection.destroy();
  await fixture.until(() => server.connections.length === 2 && server.last.requests.length === 1);
  const [setWatches] = server.last.requests;
  expect(SetWatches.read(new BinaryInputArchive(setWatches?.body as Buffer))).toMatchObject({
    dataWatches: ['/app/data', '/zookeeper/config'],
  });
  fixture.observed.length = 0;
  server.last.sendEvent('NodeDataChanged', '/app/data');
  server.last.sendEvent('NodeDataChanged', '/zookeeper/config');
  await fixture.runFor(10);
  expect(fixture.observed).toEqual(['NodeDataChanged /data', 'NodeDataChanged /zookeeper/config']);
});

test('relativeZxid does not advance until every SetWatches batch has been acknowledged', async () => {
  const fixture = new ClientFixture();
  const server = await fixture.server({
    onRequest: (connection, { xid, type }) => {
      if (type === OpCode.getData) return replyWithData(connection, xid, '');
      // The second connection closes after the reply to the first batch.
      if (connection === server.connections[1] && connection.requests.length > 1) connection.connection.end();
      else connection.reply(xid, 90);
    },
  });
  const zk = await fixture.connect('server');
  const paths = ['a', 'b'].map((name) => `/${name.repeat(70_000)}`);
  for (const path of paths) await fixture.simulation.settle(zk.getData(path, { watch: fixture.watcher }));
  server.last.connection.destroy();
  const relativeZxidsOn = (index: number): unknown[] =>
    (server.connections[index]?.requests ?? []).map(
      ({ body }) => SetWatches.read(new BinaryInputArchive(body)).relativeZxid,
    );
  await fixture.until(() => relativeZxidsOn(2).length === 2);
  expect(server.last.connectRequest?.lastZxidSeen).toBe(90n);
  expect([relativeZxidsOn(1), relativeZxidsOn(2)]).toEqual([
    [5n, 5n],
    [5n, 5n],
  ]);
  await fixture.runFor(10);
  server.last.connection.destroy();
  await fixture.until(() => relativeZxidsOn(3).length === 2);
  expect(relativeZxidsOn(3)).toEqual([90n, 90n]);
});

describe('removing a watch while no server is reachable', () => {
  test.each([true, false])('local: %s', async (local) => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await fixture.simulation.settle(zk.getData('/a', { watch: fixture.watcher }));
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    fixture.simulation.machine('server').kill();
    fixture.recordOutcome('removed', zk.removeWatches('/a', { local }));
    await fixture.runFor(3000);
    const expected = local ? ['removed ok', 'DataWatchRemoved /a'] : ['removed ConnectionLoss for /a, notDone'];
    expect(fixture.observed.slice(2)).toEqual(expected);
    const again = zk.removeWatches('/a', { local: true });
    if (local) await expect(again).rejects.toMatchObject({ code: ErrorCode.NoWatcher });
    else await fixture.simulation.settle(again);
  });
});

test('the server-side watch stays until its last watcher is removed', async () => {
  const fixture = new ClientFixture();
  const { zk, server } = await fixture.connectedPair({
    onRequest: (connection, { xid, type }) =>
      type === OpCode.getData ? replyWithData(connection, xid, '') : connection.reply(xid, 5),
  });
  const other = () => {};
  for (const watch of [fixture.watcher, other]) await fixture.simulation.settle(zk.getData('/a', { watch }));
  await fixture.simulation.settle(zk.removeWatches('/a', { watch: fixture.watcher }));
  await fixture.simulation.settle(zk.removeWatches('/a', { watch: other }));
  expect(server.last.requests.slice(2).map(({ type }) => type)).toEqual([OpCode.checkWatches, OpCode.removeWatches]);
});
