/**
 * One client cannot stop a server. Every operation arrives at its largest size and in a flood, while a well-behaved client
 * keeps working. That client does not reconnect, so it also notices if the server closes the wrong connection.
 */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { shuffled } from '#runtime/shuffled.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { readMode } from '#tests/clients/four-letter-word.node.js';
import { type OperationName, operations } from '#tests/clients/operations.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, setData, statOf } from '#tests/clients/requests.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { isExhaustive, testSeed } from '#tests/harness/test-seed.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import {
  currentEpochOf,
  programArguments,
  startZoowalkProcess,
  type ZoowalkProcess,
} from '#tests/processes/zoowalk-process.node.js';
import {
  createFloodedNodes,
  type Flood,
  floods,
  frameOf,
  HEAP_MIB,
  LARGEST_BYTES,
  SMALL_BYTES,
} from '#tests/workloads/floods.node.js';

const SEEDS = isExhaustive ? [testSeed, testSeed + 1, testSeed + 2] : [testSeed];
const SETTINGS = { extendedTypesEnabled: 'true', forceSync: 'no' };
const program = [`--max-old-space-size=${HEAP_MIB}`, ...programArguments()];

/** Node.js keeps a much longer string outside the heap, where it could not abort the server. */
const LARGE_BYTES = 1_000_000;
const SMALL_COUNT = 25;
/** Node.js reads up to 2 MiB from a socket before it turns to the next one. */
const SLOW_FLOOD_BYTES = 0x40_0000;
const OPERATION_NAMES = Object.keys(operations) as OperationName[];

/** Sends the largest request, and then a flood from each session. Only one of them reads its replies. */
async function runFlood<N extends OperationName>(
  name: N,
  sessions: readonly RawSession[],
  random: SeededRandom,
): Promise<void> {
  const flood: Flood<N> = floods[name];
  const { error = ErrorCode.OK, largeCount = 0, isSlow = false } = flood;
  for (const session of sessions) await flood.prepare?.(session, random);
  const first = random.pick(sessions);
  first.send(name, flood.request(LARGEST_BYTES, random));
  expect((await first.reply()).header.err, 'the reply to the largest request').toBe(error);

  const reader = random.pick(sessions);
  const floodFrom = (session: RawSession): Promise<void> => {
    const { connection } = session;
    const small = Buffer.concat(
      Array.from({ length: SMALL_COUNT }, () => frameOf(name, flood.request(SMALL_BYTES, random))),
    );
    connection.discardInput();
    // A slow flood is still running when the test drops its connections.
    connection.sendBytes(isSlow ? Buffer.alloc(SLOW_FLOOD_BYTES, small) : small);
    if (isSlow || session !== reader) return connection.stopReading();
    for (let i = 0; i < largeCount; i++) session.send(name, flood.request(LARGE_BYTES, random));
    session.send('closeSession', null);
    return connection.closed;
  };
  await Promise.all(sessions.map(floodFrom));
}

/** @returns a check that the server still has this mode, and serves the client on its first connection */
async function startWellBehaved(client: RawSession, port: number, mode: string): Promise<() => Promise<void>> {
  const path = await createNode(client, `/${mode}`, { flags: CreateMode.ephemeral });
  let version = 0;
  return async () => {
    await setData(client, path, 'alive');
    expect(await statOf(client, path)).toMatchObject({ version: ++version, ephemeralOwner: client.id });
    expect(await readMode(port, HANG_TIMEOUT_MS)).toBe(mode);
  };
}

/** Repeats the check during the flood, and once more after all of it has been sent. */
async function expectServiceDuring(
  name: OperationName,
  server: ZoowalkProcess,
  random: SeededRandom,
  check: () => Promise<unknown>,
): Promise<void> {
  try {
    using first = await openSession(server.port);
    using second = await openSession(server.port);
    let isSent = false;
    const flooding = runFlood(name, [first, second], random.fork(name)).then(() => {
      isSent = true;
    });
    const isLastCheck = async (): Promise<boolean> => {
      const wasSent = isSent;
      await check();
      return wasSent;
    };
    await Promise.all([flooding, eventually('the flood is over', isLastCheck)]);
  } catch (cause) {
    const log = server.logText().replace(/^\S+ AUDIT.*\n/gm, '');
    throw new Error(`the flood of ${name} disrupted the server:\n${log.slice(-4000)}`, { cause });
  }
}

describe('long watched paths cost only a connection, and not the server', () => {
  const RECURSIVE = { mode: 1, type: 5 };
  const cases: [string, (path: string, first: RawSession, second: RawSession) => Promise<unknown>][] = [
    ['if only two fit in a page of the heap', (path, first) => first.call('exists', { path, watch: true })],
    [
      'if they outlive both their znode and their first watcher',
      async (path, first, second) => {
        await first.ok('addWatch', { path, mode: RECURSIVE.mode });
        await createNode(first, path);
        await second.ok('addWatch', { path, mode: RECURSIVE.mode });
        await first.ok('removeWatches', { path, type: RECURSIVE.type });
        await first.ok('delete', { path, version: -1 });
      },
    ],
  ];

  test.each(isExhaustive ? cases : cases.slice(1))('%s', async (_, watch) => {
    const smallProgram = ['--max-old-space-size=48', ...programArguments()];
    await using server = await startZoowalkProcess({ program: smallProgram, config: SETTINGS });
    using client = await openSession(server.port);
    using first = await openSession(server.port);
    using second = await openSession(server.port);
    const check = await startWellBehaved(client, server.port, 'standalone');
    const isWatched = (index: number): Promise<boolean> =>
      watch(`/${index}`.padEnd(88_000, 'x'), first, second).then(
        () => true,
        () => false,
      );
    // The checks also keep the client's session alive, however long a busy machine takes to fill the budget.
    for (let i = 0; await isWatched(i); i++) await check();
    await eventually('the server logs why', () => /memory budget|heap limit/.test(server.logText()));
    expect(server.logText(), 'the heap ran out before the budget').not.toContain('heap limit');
    await check();
  });
});

describe.each(SEEDS)('with seed %i', (seed) => {
  test('a standalone server with an audit log serves a well-behaved client during every flood', async () => {
    const random = new SeededRandom(seed).fork('standalone');
    await using server = await startZoowalkProcess({ program, config: { ...SETTINGS, 'audit.enable': 'true' } });
    using client = await openSession(server.port);
    await createFloodedNodes(client);
    const check = await startWellBehaved(client, server.port, 'standalone');
    for (const name of shuffled(OPERATION_NAMES, random)) await expectServiceDuring(name, server, random, check);
    await check();
  });

  test('an ensemble keeps its leader and its well-behaved clients during floods of the leader and of a follower', async () => {
    const random = new SeededRandom(seed).fork('ensemble');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...GENEROUS_LIMITS, ...SETTINGS });
    // Without the third member, every write needs both of the others.
    const [one, two] = await Promise.all([zoo.startZoowalk(1, { program }), zoo.startZoowalk(2, { program })]);
    const [leader, follower] = (await zoo.waitUntilServing()) === 1 ? [one, two] : [two, one];
    const servers = [leader, follower];
    const epochs = servers.map(currentEpochOf);
    using leaderClient = await openSession(leader.port);
    using followerClient = await openSession(follower.port);
    await createFloodedNodes(followerClient);
    const checkLeader = await startWellBehaved(leaderClient, leader.port, 'leader');
    const checkFollower = await startWellBehaved(followerClient, follower.port, 'follower');
    const check = () => Promise.all([checkLeader(), checkFollower()]);
    // The standalone server has had every flood.
    for (const name of shuffled(OPERATION_NAMES, random).slice(0, isExhaustive ? undefined : 8)) {
      for (const server of isExhaustive ? servers : [random.pick(servers)])
        await expectServiceDuring(name, server, random.fork(String(servers.indexOf(server))), check);
    }
    await check();
    expect(servers.map(currentEpochOf)).toEqual(epochs);
  });
});
