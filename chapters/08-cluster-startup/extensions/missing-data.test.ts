/**
 * Tests of `db.autocreate`, which decides whether two of three servers that lost their disks may elect an empty leader.
 */
import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

/** Creates the `initialize` files, as an operator does when setting up a new ensemble. */
function initialize(zoo: SimulatedEnsemble): void {
  for (const { machine } of zoo.members) {
    const { disk } = machine.world;
    disk.makeDirectories('/data');
    disk.open('/data/initialize', 'create').close();
    for (const directory of ['/', '/data']) disk.syncDirectory(directory);
  }
}

/** Commits a write, crashes the ensemble, replaces the disks of `lost`, and restarts `started`. */
async function restartWithLostDisks(lost: readonly number[], started: readonly number[], autocreateDb: boolean) {
  const zoo = new SimulatedEnsemble({ seed: 1, peer: { autocreateDb } });
  initialize(zoo);
  await zoo.settle(zoo.startAll());
  const client = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(client.create('/payout', 'batch=7'));
  for (const { machine } of zoo.members) machine.crash();
  for (const id of lost) zoo.member(id).machine.disk.replace();
  for (const { machine } of zoo.members) machine.restart();
  await zoo.settle(Promise.all(started.map((id) => zoo.member(id).start())));
  await zoo.simulation.runFor(60_000);
  return zoo;
}

/** Restarts a server after a power loss. */
async function restart(zoo: SimulatedEnsemble, id: number): Promise<void> {
  const member = zoo.member(id);
  member.machine.crash();
  member.machine.restart();
  await zoo.settle(member.start());
  await zoo.simulation.runFor(60_000);
}

test('by default, two servers that lost their data elect an empty leader', async () => {
  const zoo = await restartWithLostDisks([1, 2], [1, 2], true);
  expect(zoo.leader).not.toBeNull();
});

test('with db.autocreate=false they elect no leader, even after a restart', async () => {
  const zoo = await restartWithLostDisks([1, 2], [1, 2], false);
  expect(zoo.states()).toEqual({ zoo1: 'looking', zoo2: 'looking', zoo3: 'down' });
  await restart(zoo, 2);
  expect(zoo.leader).toBeNull();
  proves('SN-12');
});

test('a server that lost its data syncs from the leader and then votes again', async () => {
  const zoo = await restartWithLostDisks([1], [1, 2, 3], false);
  expect(zoo.member(1).state).toBe('following');
  zoo.member(2).machine.crash();
  await restart(zoo, 1);
  expect(zoo.isAgreed()).toBe(true);
  const client = await zoo.settle(zoo.connect('w2', { to: 1 }));
  expect(String((await zoo.settle(client.getData('/payout'))).data)).toBe('batch=7');
});
