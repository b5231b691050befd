/** A whole ensemble goes back to a snapshot that its leader is sent: all servers, or none. */
import type { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const peerOf = ({ id, peer }: SimulatedMember) => peer ?? expect.unreachable(`server ${id} does not run`);
const leaderOf = (zoo: SimulatedEnsemble) => zoo.leader ?? expect.unreachable('there is no leader');

const untilAllServe = (zoo: SimulatedEnsemble): Promise<void> =>
  zoo.simulation.runUntil(() => zoo.isAgreed() && zoo.members.every(({ peer }) => peer === null || peer.server));

async function write(zoo: SimulatedEnsemble, path: string): Promise<Zxid> {
  const client = await zoo.settle(zoo.connect('writer'));
  await zoo.settle(client.create(path));
  const { stat } = await zoo.settle(client.getData(path));
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
  return stat.czxid;
}

async function takeSnapshot(zoo: SimulatedEnsemble): Promise<Buffer> {
  const { database, world } = peerOf(leaderOf(zoo));
  return world.disk.readFile(await zoo.settle(database.takeSnapshot()));
}

/** `/before` is in the snapshot, and `/after` is not. Server 2 leads, which would lose against 3 with the same log. */
async function ensemble(options: Partial<SimulatedEnsembleOptions> = {}) {
  const zoo = new SimulatedEnsemble({ seed: 7, ...options });
  await zoo.settle(Promise.all([zoo.member(1).start(), zoo.member(2).start()]));
  await untilAllServe(zoo);
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
  await write(zoo, '/before');
  const snapshot = await takeSnapshot(zoo);
  await write(zoo, '/after');
  return { zoo, snapshot };
}

function restore(member: SimulatedMember, snapshot: Buffer): Promise<Zxid> {
  const file = member.machine.world.disk.open('/data/version-2/sent', 'create');
  file.writeNow(snapshot, 0);
  file.close();
  return peerOf(member).restore({ name: 'sent', zxid: NO_ZXID, compression: 'none' });
}

/** What each server has of the nodes that the tests write. */
const contents = (zoo: SimulatedEnsemble): string[] =>
  zoo.members.map((member) =>
    ['/before', '/after', '/later'].filter((path) => peerOf(member).database.tree.get(path)).join(' '),
  );

async function powerOffAll(zoo: SimulatedEnsemble): Promise<void> {
  for (const member of zoo.members) if (member.peer) member.crash();
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
}

test('followers and observers take it over, writes go on behind it, and it outlives the power', async () => {
  const { zoo, snapshot } = await ensemble({ observers: 1 });
  expect(await zoo.settle(restore(zoo.member(2), snapshot))).toBe(0x2_0000_0001n);
  await untilAllServe(zoo);
  // The session of the writer is the second one.
  expect(await write(zoo, '/later')).toBe(0x2_0000_0003n);
  expect(contents(zoo)).toEqual(Array(4).fill('/before /later'));
  await powerOffAll(zoo);
  expect(contents(zoo)).toEqual(Array(4).fill('/before /later'));
});

test.each([3, 5])(
  'of %i servers the leader is elected again, whoever hears first that it steps down',
  async (count) => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = new SimulatedEnsemble({ seed, participants: count });
      await zoo.settle(zoo.startAll());
      await untilAllServe(zoo);
      // After a role that was short, servers pause before they look again.
      await zoo.simulation.runFor(seed % 2 === 0 ? 5000 : 10);
      const snapshot = await takeSnapshot(zoo);
      expect(await zoo.settle(restore(leaderOf(zoo), snapshot)), `seed ${seed}`).toBe(0x2_0000_0001n);
    }
  },
);

test('a server that was away takes it over when it is back, from whoever leads then', async () => {
  const { zoo, snapshot } = await ensemble();
  zoo.member(3).kill();
  await zoo.settle(restore(zoo.member(2), snapshot));
  zoo.member(2).kill();
  await zoo.settle(zoo.member(3).start());
  await untilAllServe(zoo);
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
  expect(contents(zoo)).toEqual(Array(3).fill('/before'));
});

test('a new ensemble takes the snapshot of an older one, and its zxids go on behind those', async () => {
  const { zoo: old } = await ensemble();
  for (let elections = 0; elections < 4; elections++) await powerOffAll(old);
  const latest = await write(old, '/later');
  const { zoo } = await ensemble({ seed: 8 });
  const first = await zoo.settle(restore(zoo.member(2), await takeSnapshot(old)));
  expect(epochOf(first)).toBe(epochOf(latest) + 1n);
  await powerOffAll(zoo);
  expect(contents(zoo)).toEqual(Array(3).fill('/before /after /later'));
});

test('a follower names the leader, and what is damaged or of the last epoch disturbs nobody', async () => {
  const { zoo, snapshot } = await ensemble();
  const { database, server } = peerOf(zoo.member(2));
  await expect(zoo.settle(restore(zoo.member(1), snapshot))).rejects.toThrow('Server 2 is the leader');
  await expect(zoo.settle(restore(zoo.member(2), snapshot.subarray(0, 100)))).rejects.toThrow('not whole');
  database.tree.setData('/after', null, 1, zxid(0x7fff_ffff_0000_0001n), 0);
  await expect(zoo.settle(restore(zoo.member(2), await takeSnapshot(zoo)))).rejects.toThrow('too few epochs');
  await zoo.simulation.runFor(1000);
  expect(peerOf(zoo.member(2)).server).toBe(server);
});

test('without a quorum it is given up, and does not come back with one', async () => {
  const { zoo, snapshot } = await ensemble();
  const outcome = restore(zoo.member(2), snapshot);
  for (const id of [1, 3]) zoo.member(id).kill();
  await expect(zoo.settle(outcome)).rejects.toThrow('No leader was elected; nothing has changed');
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
  expect(contents(zoo)).toEqual(Array(3).fill('/before /after'));
});

const FAULTS: Record<string, (zoo: SimulatedEnsemble) => void> = {
  'the leader loses its power': (zoo) => zoo.member(2).crash(),
  'the leader is stopped': (zoo) => void zoo.member(2).stop(),
  'the leader is cut off': ({ simulation }) => {
    for (const other of ['zoo1', 'zoo3']) simulation.network.partition('zoo2', other);
  },
  'all lose their power': ({ members }) => {
    for (const member of members) member.crash();
  },
};

test.each(Object.entries(FAULTS))('whenever %s, all have it or none, and the answer is true', async (_, strike) => {
  const endings = new Set<string>();
  let answer = 'none';
  // From the end of the election on, until it comes too late to make a difference.
  for (let afterMs = 0; answer !== 'done'; afterMs += 0.5) {
    const { zoo, snapshot } = await ensemble();
    answer = 'none';
    restore(zoo.member(2), snapshot).then(
      () => (answer = 'done'),
      (error: Error) => (answer = error.message),
    );
    await zoo.simulation.runUntil(() => zoo.member(2).state === 'looking');
    await zoo.simulation.runUntil(() => zoo.member(2).state === 'leading');
    await zoo.simulation.runFor(afterMs);
    strike(zoo);
    await zoo.simulation.runFor(30_000);
    zoo.simulation.network.heal();
    await zoo.settle(zoo.startAll());
    await untilAllServe(zoo);
    await write(zoo, '/later');
    const [has, ...others] = contents(zoo);
    expect(others).toEqual([has, has]);
    if (answer === 'done') expect(has).toBe('/before /later');
    if (answer.endsWith('nothing has changed')) expect(has).toBe('/before /after /later');
    endings.add(has as string);
  }
  expect([...endings].sort()).toEqual(['/before /after /later', '/before /later']);
});
