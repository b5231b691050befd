/**
 * Interoperability tests: Curator, kazoo and Zoowalk clients share a double barrier, on Apache's server and on ours.
 */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { describeServers, describeWithPeers, useSharedServer } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';
import { spawnCurator } from '#testing/peers/curator.node.js';
import { spawnKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';

const curatorProgram = `
    var barrier = new DistributedDoubleBarrier(client, "/migration", 3);
    barrier.enter();
    System.out.println("inside");
    in.readLine();
    barrier.leave();
    System.out.println("outside");
    in.readLine();
`;
const kazooProgram = `
barrier = client.DoubleBarrier('/migration', 3)
barrier.enter()
say('inside')
sys.stdin.readline()
barrier.leave()
say('outside')
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], 'a double barrier shared with Curator and kazoo', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('admits members once all have entered, and releases them once all are leaving', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const barrier = new DoubleBarrier(client, '/migration', 3);
      const waitForMembers = async (count: number): Promise<void> => {
        for await (const _ of client.changes('/migration', { recursive: true })) {
          if ((await client.getChildren('/migration').catch(() => null))?.children.length === count) return;
        }
      };
      await using curator = spawnCurator(running.port, curatorProgram);
      await waitForMembers(1);
      await expect(barrier.enter({ timeoutMs: 100 })).rejects.toThrow('RequestTimeout');
      await waitForMembers(1);
      await using kazoo = spawnKazoo(running.port, kazooProgram);
      await waitForMembers(2);
      const participation = await barrier.enter();
      await curator.waitFor(/inside\n/);
      await kazoo.waitFor(/inside\n/);
      curator.sendLine('leave');
      await expect(participation.leave({ timeoutMs: 100 })).rejects.toThrow('RequestTimeout');
      kazoo.sendLine('leave');
      await Promise.all([participation.leave(), curator.waitFor(/outside\n/), kazoo.waitFor(/outside\n/)]);
      expect((await client.exists('/migration'))?.numChildren ?? 0).toBe(0);
      proves('RE-11');
    });
  });
});
