/**
 * Interoperability test: the Curator, kazoo and Zoowalk caches track the same subtree, on Apache and Zoowalk servers.
 */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { openCache } from '#13-curator/tree-cache.js';
import { FAST_CONTAINER_CLEANUP, untilDeleted } from '#tests/clients/container-cleanup.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

/** Each peer prints its whole cache on every change, as in `has /services, /services/billing,host-7;`. */
const curatorProgram = `
    var cache = org.apache.curator.framework.recipes.cache.CuratorCache.build(client, "/services");
    cache.listenable().addListener((type, before, after) -> {
      var nodes = cache.stream().map(node -> node.getPath() + "," + new String(node.getData())).sorted().toList();
      System.out.println("has " + String.join(" ", nodes) + ";");
    });
    cache.start();
    Thread.currentThread().join();
`;
const kazooProgram = `
from kazoo.recipe.cache import TreeCache
cache = TreeCache(client, '/services')
def nodes(path):
    node = cache.get_data(path)
    below = [nodes(path + '/' + name) for name in cache.get_children(path, set())]
    return sum(below, [path + ',' + node.data.decode('latin1')]) if node else []
cache.listen(lambda event: say('has', ' '.join(sorted(nodes('/services'))) + ';'))
cache.start()
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], 'the Curator, kazoo and Zoowalk caches', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server, FAST_CONTAINER_CLEANUP);

    test('converge on the same contents, also after the container cleanup', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      await client.ensurePath('/services');
      await client.create('/services/billing', 'host-7');
      await using cache = await openCache(client, '/services');
      await using curator = spawnCurator(running.port, curatorProgram);
      await using kazoo = spawnKazoo(running.port, kazooProgram);
      const waitForAllCaches = async (expected: string): Promise<void> => {
        const pattern = new RegExp(`has ${expected};\n`);
        await Promise.all([curator.waitFor(pattern), kazoo.waitFor(pattern)]);
        for await (const _ of cache.changes()) {
          const ours = [...cache].map(([path, { data }]) => `${path},${data}`).sort();
          if (ours.join(' ') === expected) return;
        }
      };
      await waitForAllCaches('/services, /services/billing,host-7');
      await client.create('/services/billing/port', '80');
      await waitForAllCaches('/services, /services/billing,host-7 /services/billing/port,80');
      await client.setData('/services/billing', 'host-8');
      await waitForAllCaches('/services, /services/billing,host-8 /services/billing/port,80');
      await client.deleteRecursive('/services/billing');
      await waitForAllCaches('/services,');
      expect([...cache.keys()]).toEqual(['/services']);
      await client.delete('/services');
      for (const round of ['1', '2', '3']) {
        const node = await joinGroup(client, '/services', 'w', { data: round });
        await waitForAllCaches(`/services, /services/w,${round}`);
        await node.close();
        await untilDeleted(client, '/services');
      }
    });
  });
});
