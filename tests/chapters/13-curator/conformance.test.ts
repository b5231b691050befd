/** Conformance test of the cache against Apache and Zoowalk servers. */
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openCache } from '#13-curator/tree-cache.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';

describeServers('a cache', (server) => {
  const running = useSharedServer(server);

  async function open(chroot = '', options: ConnectOptions = {}): Promise<ZooKeeper> {
    const client = await connect(`${running.host}:${running.port}${chroot}`, options);
    onTestFinished(() => client.close());
    return client;
  }

  test('of a chroot reports every change inside it', async () => {
    const writer = await open();
    await writer.ensurePath('/app/a');
    const cache = await openCache(await open('/app'), '/');
    expect([...cache.keys()]).toEqual(['/', '/a']);
    await writer.create('/app/a/b', 'x');
    await writer.deleteRecursive('/app/a');
    await writer.create('/app/end');
    const paths = new Set<string>();
    for await (const change of cache.changes()) {
      if (change.type === 'initialized') continue;
      if (change.type === 'removed') paths.delete(change.path);
      else paths.add(change.path);
      if (change.path === '/end') break;
    }
    expect([...paths]).toEqual(['/', '/end']);
    expect([...cache.keys()]).toEqual(['/', '/end']);
  });

  test.each<[string, (client: ZooKeeper, path: string) => Promise<unknown>]>([
    ['getData', (client, path) => client.getData(path, { watch: () => {} })],
    ['exists', (client, path) => client.exists(path, { watch: () => {} })],
    ['getChildren', (client, path) => client.getChildren(path, { watch: () => {} })],
    ['addWatch', (client, path) => client.addWatch(path, { watch: () => {} })],
    ['changes', (client, path) => client.changes(path).next()],
    ['another cache', (client, path) => openCache(client, path, { recursive: false })],
    ['a closed cache', async (client, path) => (await openCache(client, path)).close()],
  ])('stays current when %s watches the same path', async (name, watch) => {
    const client = await open();
    const path = await client.create(`/${name}`);
    const cache = await openCache(client, path);
    await watch(client, path);
    await Promise.all([client.setData(path, '1'), once(cache, 'changed')]);
    await Promise.all([client.create(`${path}/a`), once(cache, 'added')]);
    await Promise.all([client.setData(`${path}/a`, '2'), once(cache, 'changed')]);
    expect(Array.from(cache.values(), ({ data }) => String(data))).toEqual(['1', '2']);
  });

  test('and a changes loop continue after the application removes all watches on their path', async () => {
    const client = await open();
    const cache = await openCache(client, '/removed');
    const changes = client.changes('/removed');
    await changes.next();
    await client.removeWatches('/removed');
    expect((await changes.next()).value?.type).toBe('PersistentWatchRemoved');
    await Promise.all([client.create('/removed'), once(cache, 'added')]);
    expect((await changes.next()).value?.type).toBe('NodeCreated');
  });

  test('continues in a new session', async () => {
    const client = await open('', { renewSession: true, retryDelayMs: 10 });
    const writer = await open();
    await writer.ensurePath('/renewed/a');
    const cache = await openCache(client, '/renewed');
    const changed = once(cache, 'change');
    await expireSession(`${running.host}:${running.port}`, client);
    await writer.setData('/renewed/a', 'x');
    expect(await changed).toMatchObject([{ type: 'changed', path: '/renewed/a' }]);
  });
});
