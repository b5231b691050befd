/**
 * Interoperability test: Curator and Zoowalk clients allocate numbers from one node, on Apache's server and on ours.
 */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { peers } from '#tests/peers/peers.node.js';

/** Prints its next number for each `next` on stdin. */
const curatorProgram = `
    var numbers = new DistributedAtomicLong(client, "/orders", new RetryNTimes(3, 100));
    var orders = new CachedAtomicLong(numbers, 10);
    while (in.readLine().equals("next")) System.out.println("order " + orders.next().postValue() + ".");
`;

describeWithPeers([peers.curator], "a sequence shared with Curator's CachedAtomicLong", () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('neither client allocates a number that the other has reserved', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      await using curator = spawnCurator(running.port, curatorProgram);
      curator.sendLine('next');
      await curator.waitFor(/order 1\./);
      const orders = new Sequence(client, '/orders', { blockSize: 2 });
      expect([await orders.next(), await orders.next()]).toEqual([11, 12]);
      expect([await orders.next(), await orders.next()]).toEqual([13, 14]);
      for (let order = 2; order <= 10; order++) {
        curator.sendLine('next');
        await curator.waitFor(new RegExp(`order ${order}\\.`));
      }
      // Allocating 14 prefetches 15 and 16. Wait for that reservation.
      for await (const _ of client.changes('/orders')) {
        if ((await client.getData('/orders')).data?.readBigInt64BE() === 16n) break;
      }
      curator.sendLine('next');
      await curator.waitFor(/order 17\./);
      proves('RE-14');
      curator.sendLine('enough');
    });
  });
});
