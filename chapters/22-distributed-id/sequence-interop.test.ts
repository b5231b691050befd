/** Programs with Curator and with ours take their numbers from one node, on Apache's server and ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { describeServers, describeWithPeers, useSharedServer } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';
import { spawnCurator } from '#testing/peers/curator.node.js';
import { peers } from '#testing/peers/peers.node.js';

/** Says its next number each time it is asked. */
const curatorProgram = `
    var numbers = new DistributedAtomicLong(client, "/orders", new RetryNTimes(3, 100));
    var orders = new CachedAtomicLong(numbers, 10);
    while (in.readLine().equals("next")) System.out.println("order " + orders.next().postValue() + ".");
`;

describeWithPeers([peers.curator], "a sequence shared with Curator's CachedAtomicLong", () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('each gives out what the other has not reserved', async () => {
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
      // With the last one of these given out, it reserves 15 and 16.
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
