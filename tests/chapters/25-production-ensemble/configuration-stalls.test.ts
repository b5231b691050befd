/**
 * Tests that a reconfiguration never blocks a member on its disk, and that no member acknowledges a configuration that
 * it could still lose.
 */
import { describe, expect, test, vi } from 'vitest';
import { DiskError } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

/** Adds an observer that does not run, so that the quorum stays the same. */
const CHANGE = { joining: ['server.4=zoo4:2888:3888:observer;2181'] };

async function start() {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { skipAcl: true }, peer: { reconfigEnabled: true } });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const leader = zoo.leader as SimulatedMember;
  const [follower, other] = zoo.members.filter((member) => member !== leader) as [SimulatedMember, SimulatedMember];
  const admin = await zoo.settle(zoo.connect('admin', { to: Number(leader.id) }));
  await zoo.settle(admin.create('/a'));
  await zoo.simulation.runFor(100);
  return { zoo, leader, follower, other, admin };
}

/**
 * Stalls writes to the member's configuration files, but not to its log.
 * @returns a function that releases them
 */
function holdConfigurationFiles({ machine }: SimulatedMember): () => void {
  const { disk } = machine.world;
  const rename = disk.renameAsync.bind(disk);
  let release!: () => void;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  vi.spyOn(disk, 'renameAsync').mockImplementation(async (from, to) => {
    if (to.startsWith('/conf/')) await released;
    return rename(from, to);
  });
  return release;
}

/** @param paths default: both places that can hold a configuration */
function makeConfigurationReadOnly(
  { machine }: SimulatedMember,
  paths = /^\/conf\/|membership/,
): { mockRestore(): void } {
  const { disk } = machine.world;
  const open = disk.openAsync.bind(disk);
  return vi
    .spyOn(disk, 'openAsync')
    .mockImplementation((path, mode) =>
      paths.test(path) ? Promise.reject(new DiskError('EROFS', path)) : open(path, mode),
    );
}

test('no member blocks its event loop, wherever a stall hits its configuration files', async () => {
  const { zoo, admin } = await start();
  const frozen: string[] = [];
  const renamed = new Set<string>();
  // Every completed change stalls the disk, so a blocking call right after it freezes the machine.
  zoo.simulation.onEvent((event) => {
    if (event.kind === 'freeze') frozen.push(event.machine);
    if (event.kind === 'rename' && event.to === '/conf/zoo.cfg') renamed.add(event.machine);
    if ('path' in event) zoo.simulation.machine(event.machine).stallDisk(5);
  });
  await zoo.settle(admin.reconfigure(CHANGE));
  await zoo.simulation.runUntil(() => renamed.size === 3);
  expect(frozen).toEqual([]);
});

test('the followers commit a change while the disk of the leader is stalled, and no session expires', async () => {
  const { zoo, leader, follower, admin } = await start();
  const client = await zoo.settle(zoo.connect('client', { to: Number(follower.id), sessionTimeoutMs: 4000 }));
  await zoo.simulation.runFor(100);
  leader.machine.stallDisk(7000);
  const stallEndMs = zoo.simulation.nowMs + 7000;
  const [changed, written] = await zoo.settle(Promise.all([admin.reconfigure(CHANGE), admin.setData('/a', 'later')]));
  expect(written.mzxid).toBe(changed.stat.mzxid + 1n);
  await zoo.settle(client.setData('/a', 'during'));
  expect(zoo.simulation.nowMs).toBeLessThan(stallEndMs);
  await zoo.simulation.runFor(15_000);
  for (const { events } of zoo.members) expect(events.map(({ kind }) => kind)).toEqual(['election-start']);
  for (const session of [admin, client]) await zoo.settle(session.setData('/a', 'after'));
});

test.each(['leader', 'follower'] as const)('a sync through the %s does not overtake a waiting change', async (role) => {
  const ensemble = await start();
  const { zoo, leader } = ensemble;
  const client = await zoo.settle(zoo.connect('client', { to: Number(ensemble[role].id) }));
  leader.machine.stallDisk(2000);
  const [, , { data }] = await zoo.settle(
    Promise.all([client.reconfigure(CHANGE), client.sync('/'), client.getData('/zookeeper/config')]),
  );
  expect(String(data)).toContain('server.4=');
});

describe('until the proposed configuration is durable', () => {
  test.each(['leader', 'follower'] as const)('the %s neither logs nor acknowledges the change', async (role) => {
    const ensemble = await start();
    const { zoo, other, admin } = ensemble;
    const slow = ensemble[role];
    other.kill();
    const release = holdConfigurationFiles(slow);
    const logWrites: string[] = [];
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'write' && event.machine === slow.machine.name && event.path.includes('/log.')) {
        logWrites.push(event.path);
      }
    });
    const committed = vi.fn();
    const change = admin.reconfigure(CHANGE).then(committed);
    await zoo.simulation.runFor(3000);
    expect([committed.mock.calls, logWrites]).toEqual([[], []]);
    release();
    await zoo.settle(change);
  });

  test('a follower that missed the change does not acknowledge NEWLEADER', async () => {
    const { zoo, leader, follower, other, admin } = await start();
    follower.kill();
    holdConfigurationFiles(other);
    const committed = vi.fn();
    const change = admin.reconfigure(CHANGE).then(committed);
    await zoo.settle(follower.start());
    const release = holdConfigurationFiles(follower);
    const syncedFollowers = (): unknown => leader.peer?.server?.chain.report?.metrics?.get('synced_followers');
    await zoo.simulation.runFor(3000);
    expect(follower.peer?.membership.proposed?.allMembers.size).toBe(4);
    expect([syncedFollowers(), committed.mock.calls]).toEqual([1, []]);
    release();
    await zoo.settle(change);
    expect(syncedFollowers()).toBe(2);
  });

  test('a follower that has applied the change writes no snapshot of it, and does not vote', async () => {
    const { zoo, leader, follower, admin } = await start();
    const release = holdConfigurationFiles(follower);
    await zoo.settle(admin.reconfigure(CHANGE));
    await zoo.simulation.runUntil(() => follower.peer?.membership.committed.allMembers.size === 4);
    const written = vi.fn();
    void follower.peer?.database.takeSnapshot().then(written);
    leader.kill();
    await zoo.simulation.runFor(3000);
    expect([written.mock.calls.length, follower.state]).toEqual([0, 'following']);
    release();
    await zoo.simulation.runUntil(() => written.mock.calls.length > 0 && zoo.leader !== null);
  });
});

test('a read-only configuration directory does not prevent a change', async () => {
  const { zoo, admin } = await start();
  for (const member of zoo.members) makeConfigurationReadOnly(member, /^\/conf\//);
  await zoo.settle(admin.reconfigure(CHANGE));
  await zoo.simulation.runFor(1000);
  for (const member of zoo.members) member.crash();
  await zoo.settle(zoo.startAll());
  expect(zoo.members.map(({ peer }) => peer?.membership.committed.allMembers.size)).toEqual([4, 4, 4]);
});

describe('having nowhere to save a configuration', () => {
  test('makes the leader refuse a change, until it is writable again', async () => {
    const { zoo, leader, admin } = await start();
    const readOnly = makeConfigurationReadOnly(leader);
    await expect(zoo.settle(admin.reconfigure(CHANGE))).rejects.toMatchObject({ code: ErrorCode.SystemError });
    await zoo.settle(admin.setData('/a', 'still serving'));
    readOnly.mockRestore();
    await zoo.settle(admin.reconfigure(CHANGE));
  });

  test('stops a follower', async () => {
    const { zoo, follower, admin } = await start();
    makeConfigurationReadOnly(follower);
    const { failed } = follower.peer ?? expect.unreachable();
    await zoo.settle(admin.reconfigure(CHANGE));
    expect(await zoo.settle(failed)).toMatchObject({ code: 'EROFS' });
  });
});
