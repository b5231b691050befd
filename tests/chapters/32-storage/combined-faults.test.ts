/** Tests of storage where two features meet, or where a second fault follows the first. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Simulation } from '#simulator/world/simulation.js';
import { applyAll, DATABASE_SETTINGS, DataDirFixture, newTree } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';

const BALLAST = 'x'.repeat(300_000);

/** @returns whether a disk event of that kind has occurred since, with a path that contains `part` */
function watchFor(simulation: Simulation, machine: string, kind: string, part: string, then = () => {}): () => boolean {
  let hasOccurred = false;
  simulation.onEvent((event) => {
    if (hasOccurred || event.kind !== kind || !('path' in event) || event.machine !== machine) return;
    hasOccurred = ('to' in event ? event.to : event.path).includes(part);
    if (hasOccurred) then();
  });
  return () => hasOccurred;
}

async function startEnsemble(server: object) {
  const zoo = new SimulatedEnsemble({ seed: 1, server });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const leader = zoo.leader as SimulatedMember;
  const [follower, other] = zoo.members.filter((member) => member !== leader) as [SimulatedMember, SimulatedMember];
  const client = await zoo.settle(zoo.connect('client', { to: Number(leader.id), sessionTimeoutMs: 40_000 }));
  return { zoo, simulation: zoo.simulation, follower, other, client };
}

test('a backup that is requested during a restore does not bring the replaced data back', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, participants: 1, isStandalone: true });
  const member = zoo.member(1);
  await zoo.settle(member.start());
  const { snapshotter } = member.database ?? expect.unreachable();
  const client = await zoo.settle(zoo.connect('client'));
  await zoo.settle(client.create('/a', 'good'));
  await zoo.settle(snapshotter.takePointInTime());
  await zoo.settle(Promise.all([client.setData('/a', 'bad'), client.create('/junk', BALLAST)]));

  const isReplacing = watchFor(zoo.simulation, 'zoo1', 'rename', '/replacement.');
  const backup = { name: 'snapshot.2', zxid: zxid(0n), compression: 'none' } as const;
  const restored = (member.process as StandaloneServer).restore(backup);
  await zoo.simulation.runUntil(isReplacing);
  await zoo.settle(Promise.all([restored, snapshotter.takePointInTime()]));
  await zoo.settle(member.stop());
  await zoo.settle(member.start());
  expect(String(member.database?.tree.get('/a')?.data)).toBe('good');
});

test('a backup with a TTL node is refused if TTL nodes are disabled', async () => {
  const zoo = new SimulatedEnsemble({
    seed: 1,
    participants: 1,
    isStandalone: true,
    server: { extendedTypesEnabled: true },
  });
  const member = zoo.member(1);
  await zoo.settle(member.start());
  const client = await zoo.settle(zoo.connect('client'));
  await zoo.settle(client.create('/lease', '', { mode: CreateMode.persistentWithTtl, ttlMs: 60_000 }));
  await zoo.settle(member.database?.snapshotter.takePointInTime() ?? expect.unreachable());
  await zoo.settle(client.delete('/lease'));
  await zoo.settle(member.stop());
  Object.assign(zoo.configuration.server, { extendedTypesEnabled: false });
  await zoo.settle(member.start());
  const restored = member.process?.restore({ name: 'snapshot.2', zxid: zxid(0n), compression: 'none' });
  await expect(zoo.settle(restored ?? expect.unreachable())).rejects.toThrow('set extendedTypesEnabled=true');
  expect(await zoo.settle(client.exists('/lease'))).toBeNull();
});

// The leader's disk hangs for longer than initLimit while it writes the backup, and then fails the fsync after the
// rename. If the server went on with its old data, its next start would install the backup over later writes.
test('a server stops if a restore fails after its leadership has ended', async () => {
  const { zoo, simulation } = await startEnsemble({});
  const leader = zoo.leader as SimulatedMember;
  const { machine } = leader;
  const path = await zoo.settle(leader.database?.snapshotter.takePointInTime() ?? expect.unreachable());
  watchFor(simulation, machine.name, 'create', '/unfinished.snapshot', () => machine.stallDisk(25_000));
  watchFor(simulation, machine.name, 'rename', '/replacement.', () =>
    Object.assign(machine.disk.faults, { failDirectorySyncs: 1 }),
  );
  leader.peer?.restore({ name: path.split('/').at(-1) as string, zxid: zxid(0n), compression: 'none' }).catch(() => {});
  await simulation.runFor(60_000);
  expect(leader.failure).toMatchObject({ code: 'EIO' });
});

// The follower is killed before the name of the leader's snapshot is durable. It restarts, sets its logs aside, and
// loses power.
test('a second crash during the installation of a snapshot loses nothing', async () => {
  const { zoo, simulation, follower, client } = await startEnsemble({
    dataLogDir: '/log',
    commitLogCount: 1,
    snapshotSizeFactor: -1,
  });
  const { name } = follower.machine;
  await zoo.settle(client.create('/x'));
  await simulation.runFor(100);
  follower.kill();
  await zoo.settle(Promise.all(Array.from({ length: 600 }, () => client.setData('/x', ''))));
  const isKilled = watchFor(simulation, name, 'rename', '/replacement.', () => follower.kill());
  await zoo.settle(follower.start());
  await simulation.runUntil(isKilled);
  const hasCrashed = watchFor(simulation, name, 'sync', '/log/version-2', () => follower.machine.crash('lost'));
  follower.start().catch(() => {});
  await simulation.runUntil(hasCrashed);
  await zoo.settle(follower.start());
  expect(follower.database?.tree.get('/x')).toBeDefined();
});

describe('a snapshot gets its name only once the log is durable', () => {
  test('on a follower, whose tree is ahead of its log', async () => {
    const { zoo, simulation, follower, client } = await startEnsemble({ snapCount: 10, dataLogDir: '/log' });
    const isPublished = watchFor(simulation, follower.machine.name, 'rename', '/snapshot.');
    follower.machine.stallDisk(5000, follower.machine.disk.mount('/log'));
    for (let i = 0; i < 12; i++) await zoo.settle(client.create(`/n${i}`));
    await simulation.runFor(3000);
    expect(isPublished()).toBe(false);
    await simulation.runUntil(isPublished);
  });

  test('on a standalone server that was killed before an fsync', async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const client = await zoo.settle(zoo.connect('client'));
    const isKilled = watchFor(zoo.simulation, 'server', 'write', '/log.1', () => zoo.kill());
    client.create('/unsynced').catch(() => {});
    await zoo.simulation.runUntil(isKilled);
    await zoo.settle(zoo.restart());
    expect(zoo.server?.tree.get('/unsynced')).toBeDefined();
    expect(String(zoo.machine.disk.durableBytes('/data/version-2/log.1'))).toContain('/unsynced');
  });
});

describe('the files of a server whose snapshot was ahead of its log', () => {
  const transaction = (id: number) => createNode(id, Buffer.from('x'), null);

  test('are refused if that snapshot is unusable, although the log goes on in a later epoch', async () => {
    const fixture = new DataDirFixture();
    await fixture.writeSnapshot(newTree());
    const path = await fixture.writeSnapshot(applyAll(newTree(), [1, 2, 3].map(transaction)));
    fixture.writeLog(transaction(1));
    fixture.writeLog(transaction(0x1_0000_0001));
    const open = () => fixture.simulation.settle(openDatabase(fixture.machine.world, DATABASE_SETTINGS));
    expect((await open()).tree.get('/node-3')).toBeDefined();
    fixture.corrupt(path, (bytes) => bytes.fill(0x55, 200, 202));
    await expect(open()).rejects.toThrow('the transactions between 0x1 and 0x100000001 are missing');
  });

  test('are not served in read-only mode, because they may hold part of a multi', async () => {
    const { zoo, simulation, follower, other } = await startEnsemble({ readOnlyModeEnabled: true });
    for (const { machine } of zoo.members) simulation.network.isolate(machine.name);
    const { digest, lastProcessedZxid } = follower.database?.tree ?? expect.unreachable();
    Object.assign(digest ?? {}, { fuzzyUntilZxid: lastProcessedZxid + 1n });
    await simulation.runFor(20_000);
    expect([follower.server?.isReadOnly, other.server?.isReadOnly]).toEqual([undefined, true]);
  });
});

test('a server that may have lost its data does not serve its empty tree in read-only mode', async () => {
  const { zoo, simulation, follower, other } = await startEnsemble({ readOnlyModeEnabled: true });
  await zoo.settle(follower.stop());
  const { disk } = follower.machine.world;
  for (const name of disk.list('/data/version-2')) disk.remove(`/data/version-2/${name}`);
  for (const { machine } of zoo.members) simulation.network.isolate(machine.name);
  await zoo.settle(follower.start());
  await simulation.runFor(20_000);
  expect([follower.server?.isReadOnly, other.server?.isReadOnly]).toEqual([undefined, true]);
});

// The session closes after the snapshot has begun, and before it reaches /service/node.
test.each(['has been written', 'is written as it was before a new ACL'])(
  'replay of a closeSession without a list of paths updates a parent that %s',
  async (parent) => {
    const zoo = new SimulatedServer({ seed: 1, config: { snapCount: 20, closeSessionTxnEnabled: false } });
    await zoo.settle(zoo.start());
    const owner = await zoo.settle(zoo.connect('owner'));
    const isWrittenFirst = parent === 'has been written';
    if (isWrittenFirst) await zoo.settle(owner.create('/service'));
    for (let i = 0; i < 6; i++) await zoo.settle(owner.create(`/ballast-${i}`, BALLAST));
    await zoo.settle(owner.ensurePath('/service'));
    await zoo.settle(owner.create('/service/node', '', { mode: CreateMode.ephemeral }));
    const isBegun = watchFor(zoo.simulation, 'server', 'create', '/unfinished.snapshot');
    zoo.machine.disk.faults.writeMs = [100, 100];
    while (!isBegun()) await zoo.settle(owner.setData('/', ''));
    if (!isWrittenFirst)
      await zoo.settle(owner.setACL('/service', [{ perms: 1, id: { scheme: 'ip', id: '10.0.0.1' } }]));
    await zoo.settle(owner.close());
    await zoo.simulation.runFor(2000);
    // `toEqual` takes seconds to compare the ballast byte by byte.
    const nodes = () => zoo.nodes().map((node) => ({ ...node, data: String(node.data) }));
    const before = nodes();
    await zoo.settle(zoo.restart());
    expect(nodes()).toEqual(before);
    expect(zoo.server?.database.divergence.mismatches).toBe(0);
  },
);
