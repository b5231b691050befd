/** Interoperability tests: Curator, kazoo and Zoowalk clients elect one leader, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

/** Joins the election, prints the current leader, and resigns on command. */
const latchProgram = `
    var latch = new LeaderLatch(client, "/scheduler", "curator");
    latch.start();
    in.readLine();
    System.out.println("the leader is " + latch.getLeader().getId());
    latch.await();
    System.out.println("leads");
    in.readLine();
    latch.close();
    System.out.println("gone");
    in.readLine();
`;
/** kazoo's Election is built on a lock. This subclass gives the lock the node names of Curator's latch. */
const electionProgram = `
from kazoo.recipe.lock import Lock
class Latch(Lock):
    _NODE_NAME = '-latch-'
    _EXCLUDE_NAMES = ['-latch-']
def lead():
    say('leads')
    sys.stdin.readline()
election = client.Election('/scheduler')
election.lock = Latch(client, '/scheduler', 'kazoo')
election.run(lead)
say('gone')
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], "an election with Curator's LeaderLatch and kazoo's Election", () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('passes leadership between clients of all three libraries', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const election = new LeaderElection(client, '/scheduler', 'ours');
      const waitForCandidates = async (count: number): Promise<void> => {
        for await (const _ of client.changes('/scheduler', { recursive: true })) {
          if ((await election.candidates()).length === count) return;
        }
      };
      const first = await election.lead();
      await using curator = spawnCurator(running.port, latchProgram);
      await waitForCandidates(2);
      await using kazoo = spawnKazoo(running.port, electionProgram);
      await waitForCandidates(3);
      const again = election.lead();
      await waitForCandidates(4);
      expect(await election.candidates()).toEqual(['ours', 'curator', 'kazoo', 'ours']);
      curator.sendLine('who leads?');
      await curator.waitFor(/the leader is ours\n/);
      await first.release();
      await curator.waitFor(/leads\n/);
      expect(await election.candidates()).toEqual(['curator', 'kazoo', 'ours']);
      curator.sendLine('go');
      await curator.waitFor(/gone\n/);
      expect(await kazoo.waitFor(/leads\n/)).toBe('leads\n');
      expect(await election.candidates()).toEqual(['kazoo', 'ours']);
      kazoo.sendLine('go');
      await kazoo.waitFor(/gone\n/);
      await (await again).release();
      proves('RE-08');
    });
  });
});
