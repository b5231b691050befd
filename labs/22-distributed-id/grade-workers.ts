/**
 * The simulated checks of lab 22: workers generate IDs with the learner's file while clocks jump and machines and
 * connections fail.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { MAX_WORKERS, parseSnowflake } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { isPing, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const PATH = '/payout/orders';
const TIMED_OUT = 'timed out';
const MACHINES = ['w1', 'w2', 'w3'];
/** So few that worker IDs are reused often. */
const FREE_WORKER_IDS = 4;
const SESSION_TIMEOUT_MS = 4000;
const OPTIONS = { sessionTimeoutMs: SESSION_TIMEOUT_MS, retryDelayMs: 20 };
const MAX_JUMP_MS = 10_000;

/** Three clients allocate order numbers while their connections break. */
export async function checkUniqueOrderNumbers(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const owners = new Map<number, string>();
  const sequences = new Map<string, Sequence>();
  for (const name of MACHINES) {
    const client = await zoo.settle(zoo.connect(name, OPTIONS));
    sequences.set(name, new Sequence(client, PATH, { blockSize: 3 }));
  }
  for (let round = 0; round < 20; round++) {
    const name = attempt.random.integer(3) === 0 ? MACHINES[attempt.random.integer(3)] : undefined;
    const orders = [...sequences].map(async ([owner, sequence]) => ({ owner, order: await sequence.next() }));
    await zoo.simulation.runFor(attempt.random.integer(4));
    if (name !== undefined) zoo.simulation.network.breakConnections(name, 'server');
    for (const { owner, order } of await zoo.settle(Promise.all(orders))) expectUnique(attempt, owners, order, owner);
  }
}

/** One client makes bursts of concurrent calls, some with a very short timeout. */
export async function checkBursts(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1', OPTIONS));
  const sequence = new Sequence(client, PATH, { blockSize: 5 });
  const owners = new Map<number, string>();
  let count = 0;
  for (let round = 0; round < 10; round++) {
    // The last burst needs more refills than an answer with a limit on them is likely to allow.
    const calls = Array.from({ length: round === 9 ? 200 : 1 + attempt.random.integer(12) }, () => {
      const hasNoTimeout = attempt.random.integer(4) > 0;
      count++;
      return sequence.next(hasNoTimeout ? {} : { timeoutMs: 1 }).catch((error: unknown) => {
        if (hasNoTimeout || !hasErrorCode(error, ErrorCode.RequestTimeout)) throw error;
        return TIMED_OUT;
      });
    });
    attempt.record(`w1 requests ${calls.length} numbers at once`);
    for (const order of await zoo.settle(Promise.all(calls))) {
      if (order === TIMED_OUT) continue;
      if (typeof order !== 'number') attempt.fail('a number', String(order), 'the result of next()');
      expectUnique(attempt, owners, order, 'w1');
    }
  }
  const { stat } = await zoo.settle(client.getData(PATH));
  const maxReservations = Math.ceil(count / 5) + 2;
  if (stat.version > maxReservations)
    attempt.fail(
      `at most ${maxReservations}`,
      `${stat.version}`,
      `the number of blocks of 5 reserved for ${count} orders`,
    );
}

/** One worker generates IDs while its clock repeatedly jumps in both directions. */
export async function checkClockJumps(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const ids = new SnowflakeIds(await zoo.settle(zoo.connect('w1', OPTIONS)), '/payout/ids');
  const machine = zoo.simulation.machine('w1');
  const owners = new Map<bigint, string>();
  let last = -1n;
  for (let round = 0; round < 40; round++) {
    const byMs = attempt.random.integer(40) - 20;
    if (attempt.random.integer(3) === 0) {
      attempt.record(`the clock of w1 jumps by ${byMs} ms`);
      machine.jumpWallClock(byMs);
    }
    const id = await zoo.settle(ids.next());
    expectUnique(attempt, owners, id, 'w1');
    if (id < last) attempt.fail(`an ID above ${formatId(last)}`, formatId(id), 'the next ID');
    last = id;
    await zoo.simulation.runFor(attempt.random.integer(4));
  }
}

/** Three workers generate IDs. In each round, one of them pauses, or crashes and restarts with a skewed clock. */
export async function checkWorkerIdReuse(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server({ config: { tickTimeMs: 500 } });
  await zoo.settle(zoo.start());
  const admin = await zoo.settle(zoo.connect('admin'));
  await zoo.settle(admin.ensurePath('/payout/ids/workers'));
  const taken = Array.from(
    { length: MAX_WORKERS - FREE_WORKER_IDS },
    (_, index) => `/payout/ids/workers/${index + FREE_WORKER_IDS}`,
  );
  await zoo.settle(admin.multi(taken.map((path) => ({ op: 'create' as const, path }))));
  await zoo.settle(admin.close());

  const owners = new Map<bigint, string>();
  let reportDuplicate: (() => void) | null = null;
  const work = async (name: string): Promise<void> => {
    for (;;) {
      const client = await zoo.connect(name, OPTIONS).catch(ignoreSessionLoss);
      if (client)
        await generateIds(client, (id) => {
          if (owners.has(id)) reportDuplicate ??= () => expectUnique(attempt, owners, id, name);
          else owners.set(id, name);
        });
      await client?.close();
    }
  };
  for (const name of MACHINES) void work(name);
  for (let round = 0; round < 20; round++) {
    const name = MACHINES[attempt.random.integer(3)] as string;
    const machine = zoo.simulation.machine(name);
    const byMs = attempt.random.integer(2 * MAX_JUMP_MS) - MAX_JUMP_MS;
    if (attempt.random.integer(2) === 0) {
      attempt.record(`${name} pauses for ${2 * SESSION_TIMEOUT_MS} ms`);
      machine.freeze(2 * SESSION_TIMEOUT_MS);
    } else {
      attempt.record(`${name} loses power and restarts with its clock shifted by ${byMs} ms`);
      machine.crash();
      machine.jumpWallClock(byMs);
      machine.restart();
      void work(name);
    }
    await zoo.simulation.run({ untilMs: zoo.simulation.nowMs + 1000, until: () => reportDuplicate !== null });
    (reportDuplicate as (() => void) | null)?.();
  }
}

/** One worker generates an ID every few seconds against a healthy server. */
export async function checkPrefetching(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1'));
  const ids = new SnowflakeIds(client, '/payout/ids');
  const { worker } = parseSnowflake(await zoo.settle(ids.next()));
  const startMs = zoo.simulation.nowMs;
  while (zoo.simulation.nowMs < startMs + 120_000) {
    await zoo.simulation.runFor(1000 + attempt.random.integer(5000));
    const { nowMs } = zoo.simulation;
    await zoo.settle(ids.next());
    const waitedMs = Math.round(zoo.simulation.nowMs - nowMs);
    if (waitedMs > 0)
      attempt.fail(
        'no wait',
        `${waitedMs} ms`,
        `the latency of next() ${Math.round((nowMs - startMs) / 1000)} s after the first ID`,
      );
  }
  const { stat } = await zoo.settle(client.getData(`/payout/ids/times/${worker}`));
  if (stat.version > 10) attempt.fail('at most 10', `${stat.version}`, 'the number of reservations in two minutes');
}

/** @returns the requests per block, without pings, of a client that has the node to itself */
export async function measureRequestsPerBlock(attempt: SimulatedAttempt): Promise<number> {
  const [blockSize, blockCount] = [10, 20];
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const sequence = new Sequence(await zoo.settle(zoo.connect('w1')), PATH, { blockSize });
  // The first block also creates the node.
  await zoo.settle(sequence.next());
  const start = zoo.transcript.entries.length;
  for (let expected = 2; expected <= blockSize * blockCount + 1; expected++)
    attempt.equal(await zoo.settle(sequence.next()), expected, 'the next order number');
  const isRequest = (entry: TranscriptEntry): boolean =>
    entry.kind === 'packet' && entry.from === 'w1' && !isPing(entry);
  return zoo.transcript.entries.slice(start).filter(isRequest).length / blockCount;
}

// ---------------------------------------------------------------------------------------------------- helpers

/** Generates IDs until the session expires or a call times out. */
async function generateIds(client: ZooKeeper, onId: (id: bigint) => void): Promise<void> {
  const ids = new SnowflakeIds(client, '/payout/ids');
  for (;;) {
    const id = await ids.next({ timeoutMs: 5000 }).catch(ignoreSessionLoss);
    if (id === null) return;
    onId(id);
    await new Promise<void>((resolve) => {
      client.world.clock.schedule(client.world.random.integer(40), resolve);
    });
  }
}

function expectUnique<T extends bigint | number>(
  attempt: SimulatedAttempt,
  owners: Map<T, string>,
  id: T,
  owner: string,
): void {
  const other = owners.get(id);
  if (other !== undefined)
    attempt
      .safety('ids-are-unique')
      .fail('a unique ID', `a duplicate of an ID from ${other}`, `the ID ${formatId(id)} from ${owner}`);
  owners.set(id, owner);
}

function formatId(id: bigint | number): string {
  if (typeof id === 'number') return String(id);
  const { timestamp, worker, count } = parseSnowflake(id);
  return `${timestamp.toISOString().slice(11, 23)}/${worker}/${count}`;
}

function ignoreSessionLoss(error: unknown): null {
  if (error instanceof ConnectError || hasErrorCode(error, ErrorCode.SessionExpired)) return null;
  if (hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
