/** Our observers with Apache's voters and vice versa, while the observers' clients write and members are killed. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { freePort } from '#runtime/node/free-port.node.js';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { ifExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest, type Implementation } from '#tests/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#tests/workloads/ensemble-load.node.js';

const SETTINGS = { tickTime: '200', initLimit: '50', syncLimit: '50', maxSessionTimeout: '20000' };
/** More than the 500 proposals that a leader keeps in memory for a DIFF. */
const LONG_ABSENCE_WRITES = 600;
const VOTERS = [1, 2, 3];
const OBSERVERS = [4, 5];

interface Case {
  /** The implementations of servers 1 to 5. */
  readonly implementations: readonly Implementation[];
}

/** Kills the victims one after another while the observers' clients write. Server 5 also loses its disk. */
async function expectToSurviveKills(
  zoo: EnsembleUnderTest,
  { implementations }: Case,
  victims: readonly ('leader' | 'follower' | number)[],
): Promise<void> {
  const start = (id: number) => zoo.start(id, implementations[id - 1] as Implementation);
  await Promise.all([...VOTERS, ...OBSERVERS].map(start));
  let leader = await zoo.waitUntilServing();
  const load = await EnsembleLoad.start(zoo.connectStringOf(...OBSERVERS), '/load');
  for (const victim of victims) {
    const follower = VOTERS.find((id) => id !== leader) as number;
    const id = victim === 'leader' ? leader : victim === 'follower' ? follower : victim;
    await load.waitForWrites(100);
    await zoo.kill(id);
    if (id === 5) rmSync(zoo.member(id).dataDir, { recursive: true });
    await load.waitForWrites(id === 4 ? LONG_ABSENCE_WRITES : 100);
    await load.pauseWhile(start(id));
    leader = await zoo.waitUntilServing();
  }
  const acknowledged = await load.stop();
  const tree = await readConvergedTree(zoo);
  expect(acknowledged.filter((path) => !(path in tree))).toEqual([]);
  for (const id of OBSERVERS) expect(await zoo.modeOf(id, HANG_TIMEOUT_MS)).toBe('observer');
}

describeWithPeers([peers.apacheServer], 'observers in a mixed ensemble', () => {
  test.each<Case>([
    { implementations: ['apache', 'apache', 'apache', 'ours', 'ours'] },
    ...ifExhaustive({ implementations: ['ours', 'ours', 'ours', 'apache', 'apache'] }),
  ])('keep serving when the leader or an observer is killed: $implementations', async (members) => {
    await using zoo = await EnsembleUnderTest.plan(VOTERS, OBSERVERS, SETTINGS);
    await expectToSurviveKills(zoo, members, ['leader', 4, 5]);
    proves('ZB-19');
  });

  test.each<Case>([
    { implementations: ['apache', 'ours', 'ours', 'apache', 'ours'] },
    ...ifExhaustive({ implementations: ['apache', 'apache', 'apache', 'ours', 'ours'] }),
  ])('use followers as observer masters: $implementations', async (members) => {
    const settings = { ...SETTINGS, observerMasterPort: `${await freePort()}` };
    await using zoo = await EnsembleUnderTest.plan(VOTERS, OBSERVERS, settings);
    await expectToSurviveKills(zoo, members, ['follower', 5, 'leader']);
    const leader = await zoo.waitUntilServing();
    for (const id of OBSERVERS) {
      const masterOf = (): Promise<number> => readMetric(zoo.member(id).clientPort, 'zk_observer_master_id');
      await eventually(`observer ${id} has an observer master`, async () => VOTERS.includes(await masterOf()));
      expect(await masterOf()).not.toBe(leader);
    }
    proves('ZB-20');
  });
});
