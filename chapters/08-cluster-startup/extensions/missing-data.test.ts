/** How a member votes while it lacks its data. */
import { describe, expect, test } from 'vitest';
import { SimulatedEnsemble, type SimulatedEnsembleOptions } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

const MARKER = '/data/version-2/data-missing';

async function start(zoo: SimulatedEnsemble, ...ids: number[]): Promise<void> {
  await zoo.settle(Promise.all(ids.map((id) => zoo.member(id).start())));
  await zoo.simulation.runFor(20_000);
}

async function restart(zoo: SimulatedEnsemble, id: number): Promise<void> {
  zoo.member(id).crash();
  await start(zoo, id);
}

/** Commits `/payout` without the servers in `stale`, cuts the power, and replaces the disks of `lost`. */
async function loseDisks(lost: number[], stale: number[], options: Partial<SimulatedEnsembleOptions> = {}) {
  const zoo = new SimulatedEnsemble({ seed: 1, ...options });
  for (const member of zoo.members) member.initialize();
  await start(zoo, ...zoo.members.map(({ id }) => Number(id)));
  for (const id of stale) zoo.member(id).crash();
  await zoo.simulation.runFor(20_000);
  const client = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(client.create('/payout', 'batch=7'));
  await zoo.settle(client.close());
  for (const member of zoo.members) member.crash();
  for (const id of lost) zoo.member(id).machine.disk.replace();
  return zoo;
}

async function hasPayout(zoo: SimulatedEnsemble, id: number): Promise<boolean> {
  const client = await zoo.settle(zoo.connect(`reader${id}`, { to: id }));
  return (await zoo.settle(client.exists('/payout'))) !== null;
}

const causesOf = (zoo: SimulatedEnsemble, id: number): string[] =>
  zoo.member(id).machine.logEntries.flatMap(({ message }) => (message.startsWith('not serving') ? message : []));

describe('an empty member', () => {
  test('waits for every voter, even after a restart, and says so', async () => {
    const zoo = await loseDisks([2], [3]);
    await start(zoo, 2, 3);
    expect(causesOf(zoo, 2)).toEqual([expect.stringMatching(/no data, so it waits for server 1,.*\/data\/initialize/)]);
    await restart(zoo, 2);
    expect(zoo.states()).toEqual({ zoo1: 'down', zoo2: 'looking', zoo3: 'looking' });
    await start(zoo, 1);
    for (const id of [1, 2, 3]) expect(await hasPayout(zoo, id)).toBe(true);
    proves('ED-17');
  });

  test('votes for a stale server once the operator has created initialize', async () => {
    const zoo = await loseDisks([2], [3]);
    await start(zoo, 2, 3);
    zoo.member(2).initialize();
    await restart(zoo, 2);
    expect(await hasPayout(zoo, 2)).toBe(false);
    expect(zoo.member(2).machine.world.disk.exists('/data/initialize')).toBe(false);
  });

  test.each([
    [2, [2], [1, 2]],
    [3, [2, 3], [1, 2, 3]],
    [3, [2, 3], [2, 1, 3]],
    [5, [2, 3, 4, 5], [1, 2, 3, 4, 5]],
  ])('of %i elects the survivor if %j are empty, and they start in the order %j', async (participants, lost, order) => {
    const zoo = await loseDisks(lost, [], { participants });
    for (const id of order) await start(zoo, id);
    for (const id of order) expect(await hasPayout(zoo, id)).toBe(true);
  });

  test('elects no empty leader either, once it has heard of a history', async () => {
    const zoo = await loseDisks([2, 3, 4], [], { participants: 5 });
    await zoo.settle(Promise.all([2, 3, 4].map((id) => zoo.member(id).start())));
    // They have a quorum by now, and are waiting for a better vote.
    await zoo.simulation.runFor(100);
    await start(zoo, 1);
    expect(zoo.leaders).toEqual([]);
  });

  test('joins a working leader without the other voters, and then has a full vote', async () => {
    const zoo = await loseDisks([1], [], { participants: 5 });
    await start(zoo, 2, 3, 4);
    await start(zoo, 1);
    zoo.member(4).crash();
    await restart(zoo, 1);
    expect(await hasPayout(zoo, 1)).toBe(true);
  });

  test('is not elected for a part of a history that it has received', async () => {
    const zoo = await loseDisks([], [3]);
    const { machine } = zoo.member(2);
    machine.restart();
    machine.world.disk.open(MARKER, 'create').close();
    await start(zoo, 2, 3);
    expect(zoo.leaders).toEqual([]);
    await start(zoo, 1);
    expect(await hasPayout(zoo, 3)).toBe(true);
  });

  test('starts a new ensemble with a bare quorum, even if its first epoch is interrupted', async () => {
    const zoo = new SimulatedEnsemble({ seed: 1 });
    await zoo.settle(Promise.all([1, 2].map((id) => zoo.member(id).start())));
    await zoo.simulation.runUntil(() => zoo.member(2).peer?.epochs.current === 1n);
    expect(zoo.member(1).peer?.epochs.current).toBe(0n);
    for (const id of [1, 2]) zoo.member(id).crash();
    await start(zoo, 1, 2);
    expect(zoo.states()).toEqual({ zoo1: 'following', zoo2: 'leading', zoo3: 'down' });
  });
});

test('a member whose snapshot is ahead of its logs does not vote, but joins a leader', async () => {
  const zoo = await loseDisks([], [3]);
  const { machine } = zoo.member(2);
  await start(zoo, 2);
  await zoo.settle(zoo.member(2).database?.takeSnapshot() ?? expect.unreachable());
  const { disk } = machine.world;
  // As if the snapshot had begun after the first transaction, and the log had been deleted.
  const last = zoo.member(2).database?.lastAppendedZxid ?? 0n;
  const pathOf = (name: string, id: bigint): string => `/data/version-2/${name}.${id.toString(16)}`;
  disk.rename(pathOf('snapshot', last), pathOf('snapshot', last - 2n));
  disk.remove(pathOf('log', last - 2n));
  disk.syncDirectory('/data/version-2');
  await restart(zoo, 2);
  await start(zoo, 3);
  expect(zoo.leaders).toEqual([]);
  expect(causesOf(zoo, 3)).toContainEqual(expect.stringMatching(/server 2 does not vote.*end of its log/));
  await start(zoo, 1);
  expect(await hasPayout(zoo, 2)).toBe(true);
});

test('two servers that lost their data look like a new ensemble, and elect an empty leader', async () => {
  const zoo = await loseDisks([1, 2], []);
  await start(zoo, 1, 2);
  expect(zoo.leader).not.toBeNull();
});

describe('with db.autocreate=false', () => {
  const options = { peer: { autocreateDb: false } };

  test('they elect no leader, even after a restart', async () => {
    const zoo = await loseDisks([1, 2], [], options);
    await start(zoo, 1, 2);
    expect(zoo.states()).toEqual({ zoo1: 'looking', zoo2: 'looking', zoo3: 'down' });
    await restart(zoo, 2);
    expect(zoo.leader).toBeNull();
    proves('SN-12');
  });

  test('a server that lost its data syncs from the leader and then votes again', async () => {
    const zoo = await loseDisks([1], [], options);
    await start(zoo, 1, 2, 3);
    zoo.member(2).crash();
    await restart(zoo, 1);
    expect(await hasPayout(zoo, 1)).toBe(true);
  });
});
