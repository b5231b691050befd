/** Conformance test of the cache against Apache and Zoowalk servers. */
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openCache } from '#13-curator/tree-cache.js';
import { describeServers, useSharedServer } from '#testing/harness/describe-servers.js';

describeServers('a cache', (server) => {
  const running = useSharedServer(server);

  async function open(chroot = ''): Promise<ZooKeeper> {
    const client = await connect(`${running.host}:${running.port}${chroot}`);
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
});
