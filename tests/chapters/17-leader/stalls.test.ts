/** A stalled disk, a paused process or a slow link must neither expire healthy sessions nor use unbounded memory. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const ROLE_OR_CONNECTION_ENDED = /stopped (leading|following|observing)|is disconnected/;

const SYNC_LIMIT_MS = 10_000;
const SESSION_TIMEOUT_MS = 4000;
const MEGABYTE = Buffer.alloc(1_000_000);

async function servingEnsemble(options: Partial<SimulatedEnsembleOptions> = {}) {
  const zoo = new SimulatedEnsemble({ seed: 1, ...options });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const leader = zoo.leader as SimulatedMember;
  const learners = zoo.members.filter((member) => member !== leader);
  const clientOf = (member: SimulatedMember, name = `client of ${member.id}`) =>
    zoo.settle(zoo.connect(name, { to: Number(member.id), sessionTimeoutMs: SESSION_TIMEOUT_MS }));
  return { zoo, leader, learners, follower: learners[0] as SimulatedMember, clientOf };
}

const logOf = ({ machine }: SimulatedMember) => machine.logEntries.map(({ message }) => message).join('\n');

describe('a leader whose disk stalls for less than syncLimit', () => {
  test('keeps committing, and expires no session', async () => {
    const { zoo, leader, follower, clientOf } = await servingEnsemble();
    const client = await clientOf(follower);
    await zoo.settle(client.create('/lock', '', { mode: CreateMode.ephemeral }));
    leader.machine.stallDisk(7000);
    const stallEndMs = zoo.simulation.nowMs + 7000;
    for (let i = 0; i < 20; i++) await zoo.settle(client.setData('/lock', `${i}`));
    expect(zoo.simulation.nowMs).toBeLessThan(stallEndMs);
    await zoo.simulation.runFor(15_000);
    expect(await zoo.settle(client.exists('/lock'))).not.toBeNull();
    expect(logOf(leader)).not.toMatch(/expired|stopped leading|is disconnected/);
  });
});

test('a serving member never blocks its event loop on the disk, wherever a stall hits its logs and snapshots', async () => {
  const { zoo, follower, clientOf } = await servingEnsemble({ observers: 1, server: { snapCount: 10 } });
  const client = await clientOf(follower);
  await zoo.settle(client.create('/a'));
  const frozen: string[] = [];
  const changes = new Set<string>();
  // Every completed change stalls the disk, so a blocking call right after it freezes the machine.
  zoo.simulation.onEvent((event) => {
    if (event.kind === 'freeze') frozen.push(`${event.machine} after ${[...changes].at(-1)}`);
    if (!('path' in event)) return;
    changes.add(`${event.kind} ${event.path.replace(/.*\/|\.[\da-f]+$/g, '')}`);
    zoo.simulation.machine(event.machine).stallDisk(5);
  });
  for (let i = 0; i < 50; i++) await zoo.settle(client.setData('/a', `${i}`));
  expect(frozen).toEqual([]);
  expect([...changes]).toEqual(expect.arrayContaining(['create log', 'sync version-2', 'rename unfinished.snapshot']));
});

describe('a leader that was paused', () => {
  const pauses = [2500, 4000, 7000, 8500].flatMap((pauseMs) =>
    [0, 400, 1300].map((offsetMs) => ({ pauseMs, offsetMs })),
  );

  test.each(pauses)('for $pauseMs ms (offset $offsetMs ms) expires no session of a learner', async (pause) => {
    const { zoo, leader, learners, clientOf } = await servingEnsemble({
      observers: 1,
      peer: { observerMasterPort: 2191 },
    });
    for (const learner of learners) await clientOf(learner);
    await zoo.simulation.runFor(5000 + pause.offsetMs);
    leader.machine.freeze(pause.pauseMs);
    await zoo.simulation.runFor(20_000);
    expect(logOf(leader)).not.toMatch(/expired|stopped leading|is disconnected/);
  });

  test('waits for a learner whose replies are slow', async () => {
    const { zoo, leader, follower, clientOf } = await servingEnsemble();
    await clientOf(follower);
    leader.machine.freeze(5000);
    await zoo.simulation.runFor(4900);
    follower.machine.freeze(2500);
    await zoo.simulation.runFor(20_000);
    expect(logOf(leader)).not.toMatch(/expired|stopped leading|is disconnected/);
  });

  test('still expires the session of a dead client, even if the pauses never stop', async () => {
    const { zoo, leader, follower, clientOf } = await servingEnsemble();
    const [alive, dead] = [await clientOf(follower, 'alive'), await clientOf(follower, 'dead')];
    await zoo.settle(alive.create('/alive', '', { mode: CreateMode.ephemeral }));
    await zoo.settle(dead.create('/dead', '', { mode: CreateMode.ephemeral }));
    zoo.simulation.machine('dead').crash();
    for (let i = 0; i < 6; i++) {
      leader.machine.freeze(3000);
      await zoo.simulation.runFor(3100);
    }
    const tree = follower.peer?.database.tree;
    expect([tree?.get('/alive') !== undefined, tree?.get('/dead') !== undefined]).toEqual([true, false]);
  });
});

describe('a member whose disk hangs', () => {
  test.each(['leading', 'following', 'observing'] as const)(
    'while %s leaves after syncLimit, and rejoins when the disk recovers',
    async (state) => {
      const { zoo, clientOf } = await servingEnsemble({ observers: 1 });
      const stalled = zoo.members.find((member) => member.state === state) as SimulatedMember;
      const healthy = zoo.members.find(
        (member) => member !== stalled && member.state === 'following',
      ) as SimulatedMember;
      const client = await clientOf(healthy);
      stalled.machine.stallDisk(30_000);
      await zoo.settle(client.create('/before', '', { mode: CreateMode.ephemeral }));
      await zoo.simulation.runFor(SYNC_LIMIT_MS - 500);
      expect(logOf(stalled)).not.toMatch(ROLE_OR_CONNECTION_ENDED);
      await zoo.simulation.runFor(3000);
      expect(logOf(stalled)).toMatch(new RegExp(`stopped ${state}: .* fsync .* has exceeded syncLimit`));
      await zoo.settle(client.create('/during'));

      await zoo.simulation.runFor(25_000);
      const rejoined = await clientOf(stalled);
      const { children } = await zoo.settle(rejoined.getChildren('/'));
      expect(children).toEqual(expect.arrayContaining(['before', 'during']));
    },
  );

  test.each(['leading', 'following'] as const)('while %s leaves early when 128 MiB are waiting', async (state) => {
    const { zoo, clientOf } = await servingEnsemble({ network: FAST_NETWORK });
    const stalled = zoo.members.find((member) => member.state === state) as SimulatedMember;
    const client = await clientOf(zoo.members.findLast((member) => member.state === 'following') as SimulatedMember);
    await zoo.settle(client.create('/a'));
    stalled.machine.stallDisk(60_000);
    for (let i = 0; i < 130; i++) await zoo.settle(client.setData('/a', MEGABYTE));
    expect(logOf(stalled)).not.toMatch(ROLE_OR_CONNECTION_ENDED);
    for (let i = 0; i < 6; i++) await zoo.settle(client.setData('/a', MEGABYTE).catch(() => {}));
    expect(logOf(stalled)).toContain(`stopped ${state}: the transaction log is more than 128 MiB behind`);
  });
});

test('the followers of a leader with a hung disk elect a successor, even if they notice at different times', async () => {
  const { zoo, leader, learners, follower, clientOf } = await servingEnsemble({ server: { tickTimeMs: 1000 } });
  const client = await clientOf(follower);
  leader.machine.stallDisk(600_000);
  await zoo.settle(client.create('/a'));
  await zoo.simulation.runUntil(() => logOf(leader).includes('stopped leading'));
  follower.machine.stallDisk(600);
  await zoo.untilAgreed(learners, { withinMs: 1200 });
  expect(learners.map(({ state }) => state).sort()).toEqual(['following', 'leading']);
});

describe('a leader that can send but not receive', () => {
  const cases = [3, 5].flatMap((participants) => [1, 2, 3].map((seed) => ({ participants, seed })));

  test.each(cases)('is replaced after one syncLimit ($participants voters, seed $seed)', async (options) => {
    const { zoo, leader, learners, follower, clientOf } = await servingEnsemble(options);
    const client = await clientOf(follower);
    await zoo.settle(client.create('/before'));
    for (const { machine } of learners) zoo.simulation.network.partitionOneWay(machine.name, leader.machine.name);
    const hasSuccessor = () => learners.every(({ peer }) => peer?.report.isServing && peer.report.epoch > 1n);
    await zoo.simulation.runUntil(hasSuccessor, { withinMs: SYNC_LIMIT_MS + 1500 });
    await zoo.settle((await clientOf(follower, 'another client')).create('/after'));

    zoo.simulation.network.heal();
    await zoo.untilAgreed();
    expect(leader.state).toBe('following');
  });
});

test('a follower with a slow fsync acknowledges everything that one fsync has made durable', async () => {
  const { zoo, leader, follower, clientOf } = await servingEnsemble({ server: { maxBatchSize: 5 } });
  const client = await clientOf(leader);
  await zoo.settle(client.create('/a'));
  follower.machine.disk.faults.syncMs = [1000, 1000];
  await zoo.settle(Promise.all(Array.from({ length: 200 }, () => client.setData('/a', ''))));
  await zoo.simulation.runFor(2 * SYNC_LIMIT_MS);
  expect(logOf(leader)).not.toMatch(ROLE_OR_CONNECTION_ENDED);
});

const FAST_NETWORK = { windowBytes: 0x40_0000, latencyMs: [0.1, 0.1] } as const;

test('the leader drops a frozen follower when 128 MiB are waiting for it', async () => {
  const { zoo, leader, follower, clientOf } = await servingEnsemble({ network: FAST_NETWORK });
  const client = await clientOf(leader);
  await zoo.settle(client.create('/a'));
  follower.machine.freeze(60_000);
  for (let i = 0; i < 130; i++) await zoo.settle(client.setData('/a', MEGABYTE));
  expect(logOf(leader)).not.toMatch(ROLE_OR_CONNECTION_ENDED);
  for (let i = 0; i < 12; i++) await zoo.settle(client.setData('/a', MEGABYTE));
  expect(logOf(leader)).toMatch(
    new RegExp(`server ${follower.id} is disconnected: it is reading too slowly: \\d+ bytes`),
  );
});

describe('a transfer that takes longer than initLimit but makes progress', () => {
  test.each([
    { kind: 'SNAP', isNeededForQuorum: false },
    { kind: 'SNAP', isNeededForQuorum: true },
    { kind: 'DIFF', isNeededForQuorum: false },
    { kind: 'DIFF', isNeededForQuorum: true },
  ])('completes: $kind, needed for the quorum: $isNeededForQuorum', async ({ kind, isNeededForQuorum }) => {
    const { zoo, leader, learners, clientOf } = await servingEnsemble({ peer: { initLimitTicks: 5 } });
    const [behind, other] = learners as [SimulatedMember, SimulatedMember];
    const client = await clientOf(leader);
    await zoo.simulation.runFor(100);
    behind.kill();
    if (kind === 'SNAP') behind.machine.disk.replace();
    for (let i = 0; i < 100; i++) await zoo.settle(client.create(`/${i}`, MEGABYTE.subarray(0, 100_000)));
    if (isNeededForQuorum) other.kill();
    if (isNeededForQuorum && kind === 'SNAP') behind.initialize();

    // 64 KiB per 200 ms: the 10 MB take about 30 s, and initLimit and syncLimit add up to 20 s.
    zoo.simulation.network.conditions.latencyMs = [200, 200];
    const startMs = zoo.simulation.nowMs;
    await zoo.settle(behind.start());
    await zoo.simulation.runUntil(() => behind.peer?.report.isServing === true, { withinMs: 120_000 });
    expect(zoo.simulation.nowMs - startMs).toBeGreaterThan(25_000);
    expect(logOf(leader)).toContain(kind === 'SNAP' ? 'sending a snapshot' : 'sending 100 transactions');
    expect(logOf(leader)).not.toMatch(/nothing received for|no quorum has synchronized/);
  });
});
