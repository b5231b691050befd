/** Runs the chapter's rolling upgrade procedure, including its health check after each restart. */
import { expect, test } from 'vitest';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { ifExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#tests/workloads/ensemble-load.node.js';

const SETTINGS = { tickTime: '500', initLimit: '30', syncLimit: '15', maxSessionTimeout: '20000' };

describeWithPeers([peers.apacheServer, peers.oldestApacheServer], 'an Apache ensemble', () => {
  test.each(['main', ...ifExhaustive('oldest')] as const)(
    'of the %s release migrates to Zoowalk and back',
    async (release) => {
      const ids = [1, 2, 3];
      await using zoo = await EnsembleUnderTest.plan(ids, [], SETTINGS);
      await Promise.all(ids.map((id) => zoo.startApache(id, { release })));
      const load = await zoo.waitUntilServing().then(() => EnsembleLoad.start(zoo.connectString, '/load'));
      for (const implementation of ['ours', 'apache'] as const) {
        const first = await zoo.waitUntilServing();
        for (const id of [...ids.filter((other) => other !== first), first]) {
          await load.waitForWrites(50);
          await zoo.stop(id);
          await load.pauseWhile(implementation === 'ours' ? zoo.startZoowalk(id) : zoo.startApache(id, { release }));
          const leader = await zoo.waitUntilServing();
          const synced = () => readMetric(zoo.member(leader).clientPort, 'zk_synced_followers').catch(() => 0);
          await eventually('both followers are synced', async () => (await synced()) === 2);
        }
      }
      const acknowledged = await load.stop();
      const tree = await readConvergedTree(zoo);
      expect(acknowledged.filter((path) => !(path in tree))).toEqual([]);
    },
  );
});
