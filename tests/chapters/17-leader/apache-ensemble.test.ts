/**
 * Mixed ensembles of our servers and Apache's, whose members are killed or lose their disks while clients write. No
 * acknowledged write is lost, and all members converge on the same tree.
 */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { ifExhaustive, isExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest, type Implementation } from '#tests/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#tests/workloads/ensemble-load.node.js';

/** Three kills include a leader, a long absence and a lost disk. */
const KILLS = isExhaustive ? 7 : 3;
/** More than the 500 proposals that a leader keeps in memory for a DIFF. */
const LONG_ABSENCE_WRITES = 600;
const SETTINGS = { tickTime: '200', initLimit: '50', syncLimit: '50', maxSessionTimeout: '20000' };

describeWithPeers([peers.apacheServer], 'members that are killed while clients write', () => {
  test.each<{ implementations: readonly Implementation[] }>([
    { implementations: ['ours', 'apache', 'apache'] },
    ...ifExhaustive(
      { implementations: ['ours', 'ours', 'apache'] },
      { implementations: ['ours', 'apache', 'ours', 'apache', 'ours'] },
    ),
  ])('lose no acknowledged write: $implementations', async ({ implementations }) => {
    const ids = implementations.map((_, index) => index + 1);
    const start = (id: number) => zoo.start(id, implementations[id - 1] as Implementation);
    await using zoo = await EnsembleUnderTest.plan(ids, [], SETTINGS);
    await Promise.all(ids.map(start));
    let leader = await zoo.waitUntilServing();
    const load = await EnsembleLoad.start(zoo.connectString, '/load');
    for (let kill = 0; kill < KILLS; kill++) {
      await load.waitForWrites(100);
      // Alternate between the leader and a follower.
      const victim = kill % 2 === 0 ? leader : (ids.filter((id) => id !== leader)[kill % (ids.length - 1)] as number);
      await zoo.kill(victim);
      if (kill % 3 === 2) rmSync(zoo.member(victim).dataDir, { recursive: true });
      await load.waitForWrites(kill % 3 === 1 ? LONG_ABSENCE_WRITES : 100);
      await load.pauseWhile(start(victim));
      leader = await zoo.waitUntilServing();
    }
    // A snapshot that Apache's server took during writes may be one transaction ahead of its digest, which counts as
    // one mismatch after a restart. A diverged tree would add a mismatch with every write.
    const apaches = ids.filter((id) => implementations[id - 1] === 'apache');
    const mismatches = () => Promise.all(apaches.map((id) => digestMismatches(zoo, id)));
    await load.waitForWrites(100);
    const before = await mismatches();
    await load.waitForWrites(100);
    await expectNoWriteLost(zoo, load);
    expect(await mismatches()).toEqual(before);
  });
});

async function digestMismatches(zoo: EnsembleUnderTest, id: number): Promise<number> {
  const count = await readMetric(zoo.member(id).clientPort, 'zk_digest_mismatches_count');
  expect(count).not.toBeNaN();
  return count;
}

async function expectNoWriteLost(zoo: EnsembleUnderTest, load: EnsembleLoad): Promise<void> {
  const acknowledged = await load.stop();
  const tree = await readConvergedTree(zoo);
  expect(acknowledged.filter((path) => !(path in tree))).toEqual([]);
}
