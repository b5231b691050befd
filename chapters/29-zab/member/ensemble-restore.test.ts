/** Restoring an ensemble from a snapshot that is uploaded to its leader is atomic: all servers adopt it, or none. */
import type { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const peerOf = ({ id, peer }: SimulatedMember) => peer ?? expect.unreachable(`server ${id} is not running`);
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

/**
 * `/before` is in the snapshot, and `/after` is not. Server 2 leads, although server 3 would win an election with the
 * same log.
 */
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

/** Lists which of the test nodes each server has. */
const contents = (zoo: SimulatedEnsemble): string[] =>
  zoo.members.map((member) =>
    ['/before', '/after', '/later'].filter((path) => peerOf(member).database.tree.get(path)).join(' '),
  );

async function powerOffAll(zoo: SimulatedEnsemble): Promise<void> {
  for (const member of zoo.members) if (member.peer) member.crash();
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
}

test('followers and observers adopt the snapshot, writes continue, and the result survives a power loss', async () => {
  const { zoo, snapshot } = await ensemble({ observers: 1 });
  expect(await zoo.settle(restore(zoo.member(2), snapshot))).toBe(0x2_0000_0001n);
  await untilAllServe(zoo);
  // The writer's session takes the second zxid.
  expect(await write(zoo, '/later')).toBe(0x2_0000_0003n);
  expect(contents(zoo)).toEqual(Array(4).fill('/before /later'));
  await powerOffAll(zoo);
  expect(contents(zoo)).toEqual(Array(4).fill('/before /later'));
});

test.each([3, 5])(
  'with %i servers the leader is reelected, whichever follower first notices that it stepped down',
  async (count) => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = new SimulatedEnsemble({ seed, participants: count });
      await zoo.settle(zoo.startAll());
      await untilAllServe(zoo);
      // After a short-lived role, servers back off before the next election.
      await zoo.simulation.runFor(seed % 2 === 0 ? 5000 : 10);
      const snapshot = await takeSnapshot(zoo);
      expect(await zoo.settle(restore(leaderOf(zoo), snapshot)), `seed ${seed}`).toBe(0x2_0000_0001n);
    }
  },
);

test('a server that was down adopts the snapshot when it rejoins, from whichever server leads then', async () => {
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

test("a new ensemble can restore another ensemble's snapshot, and continues with higher zxids", async () => {
  const { zoo: old } = await ensemble();
  for (let elections = 0; elections < 4; elections++) await powerOffAll(old);
  const latest = await write(old, '/later');
  const { zoo } = await ensemble({ seed: 8 });
  const first = await zoo.settle(restore(zoo.member(2), await takeSnapshot(old)));
  expect(epochOf(first)).toBe(epochOf(latest) + 1n);
  await powerOffAll(zoo);
  expect(contents(zoo)).toEqual(Array(3).fill('/before /after /later'));
});

test('a restore on a follower, of a corrupt snapshot, or from the last epoch is rejected without an election', async () => {
  const { zoo, snapshot } = await ensemble();
  const { database, server } = peerOf(zoo.member(2));
  await expect(zoo.settle(restore(zoo.member(1), snapshot))).rejects.toThrow('Server 2 is the leader');
  await expect(zoo.settle(restore(zoo.member(2), snapshot.subarray(0, 100)))).rejects.toThrow('incomplete or corrupt');
  database.tree.setData('/after', null, 1, zxid(0x7fff_ffff_0000_0001n), 0);
  await expect(zoo.settle(restore(zoo.member(2), await takeSnapshot(zoo)))).rejects.toThrow('too few epochs');
  await zoo.simulation.runFor(1000);
  expect(peerOf(zoo.member(2)).server).toBe(server);
});

test('a restore is aborted without a quorum, and does not resume when the quorum returns', async () => {
  const { zoo, snapshot } = await ensemble();
  const outcome = restore(zoo.member(2), snapshot);
  for (const id of [1, 3]) zoo.member(id).kill();
  await expect(zoo.settle(outcome)).rejects.toThrow('No leader was elected; nothing has changed');
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
  expect(contents(zoo)).toEqual(Array(3).fill('/before /after'));
});

const FAULTS: Record<string, (zoo: SimulatedEnsemble) => void> = {
  'the leader loses power': (zoo) => zoo.member(2).crash(),
  'the leader is stopped': (zoo) => void zoo.member(2).stop(),
  'the leader is partitioned': ({ simulation }) => {
    for (const other of ['zoo1', 'zoo3']) simulation.network.partition('zoo2', other);
  },
  'all servers lose power': ({ members }) => {
    for (const member of members) member.crash();
  },
};

test.each(Object.entries(FAULTS))(
  'whenever %s, all servers or none adopt the snapshot, and the result says which',
  async (_, injectFault) => {
    const outcomes = new Set<string>();
    let result = 'none';
    // Inject the fault later and later after the election, until the restore completes first.
    for (let afterMs = 0; result !== 'done'; afterMs += 0.5) {
      const { zoo, snapshot } = await ensemble();
      result = 'none';
      restore(zoo.member(2), snapshot).then(
        () => (result = 'done'),
        (error: Error) => (result = error.message),
      );
      await zoo.simulation.runUntil(() => zoo.member(2).state === 'looking');
      await zoo.simulation.runUntil(() => zoo.member(2).state === 'leading');
      await zoo.simulation.runFor(afterMs);
      injectFault(zoo);
      await zoo.simulation.runFor(30_000);
      zoo.simulation.network.heal();
      await zoo.settle(zoo.startAll());
      await untilAllServe(zoo);
      await write(zoo, '/later');
      const [has, ...others] = contents(zoo);
      expect(others).toEqual([has, has]);
      if (result === 'done') expect(has).toBe('/before /later');
      if (result.endsWith('nothing has changed')) expect(has).toBe('/before /after /later');
      outcomes.add(has as string);
    }
    expect([...outcomes].sort()).toEqual(['/before /after /later', '/before /later']);
  },
);
