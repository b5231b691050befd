/**
 * The simulated checks of lab 22: workers generate IDs with the learner's file while clocks jump and machines and
 * connections fail.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { MAX_WORKERS, snowflakeParts } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const PATH = '/payout/orders';
const GIVEN_UP = 'timed out';
const MACHINES = ['w1', 'w2', 'w3'];
/** So few that worker IDs are reused often. */
const FREE_NUMBERS = 4;
const SESSION_TIMEOUT_MS = 4000;
const OPTIONS = { sessionTimeoutMs: SESSION_TIMEOUT_MS, retryDelayMs: 20 };
const LONGEST_JUMP_MS = 10_000;

/** Three clients allocate order numbers while their connections break. */
export async function ordersHaveTheirNumbers(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const told = new Map<number, string>();
  const sequences = new Map<string, Sequence>();
  for (const name of MACHINES) {
    const client = await zoo.settle(zoo.connect(name, OPTIONS));
    sequences.set(name, new Sequence(client, PATH, { blockSize: 3 }));
  }
  for (let round = 0; round < 20; round++) {
    const name = attempt.random.integer(3) === 0 ? MACHINES[attempt.random.integer(3)] : undefined;
    const orders = [...sequences].map(async ([who, sequence]) => ({ who, order: await sequence.next() }));
    await zoo.simulation.runFor(attempt.random.integer(4));
    if (name !== undefined) zoo.simulation.network.breakConnections(name, 'server');
    for (const { who, order } of await zoo.settle(Promise.all(orders))) noteNew(attempt, told, order, who);
  }
}

/** One client makes bursts of concurrent calls, some with a very short timeout. */
export async function manyAtOnce(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1', OPTIONS));
  const sequence = new Sequence(client, PATH, { blockSize: 5 });
  const told = new Map<number, string>();
  let count = 0;
  for (let round = 0; round < 10; round++) {
    const calls = Array.from({ length: 1 + attempt.random.integer(12) }, () => {
      const isPatient = attempt.random.integer(4) > 0;
      count++;
      return sequence.next(isPatient ? {} : { timeoutMs: 1 }).catch((error: unknown) => {
        if (isPatient || !hasErrorCode(error, ErrorCode.RequestTimeout)) throw error;
        return GIVEN_UP;
      });
    });
    attempt.record(`w1 requests ${calls.length} numbers at once`);
    for (const order of await zoo.settle(Promise.all(calls))) {
      if (order === GIVEN_UP) continue;
      if (typeof order !== 'number') attempt.fail('a number', String(order), 'the result of next()');
      noteNew(attempt, told, order, 'w1');
    }
  }
  const { stat } = await zoo.settle(client.getData(PATH));
  const most = Math.ceil(count / 5) + 2;
  if (stat.version > most)
    attempt.fail(`at most ${most}`, `${stat.version}`, `the number of blocks of 5 reserved for ${count} orders`);
}

/** One worker generates IDs while its clock repeatedly jumps in both directions. */
export async function clocksJump(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const ids = new SnowflakeIds(await zoo.settle(zoo.connect('w1', OPTIONS)), '/payout/ids');
  const machine = zoo.simulation.machine('w1');
  const made = new Map<bigint, string>();
  let last = -1n;
  for (let round = 0; round < 40; round++) {
    const byMs = attempt.random.integer(40) - 20;
    if (attempt.random.integer(3) === 0) {
      attempt.record(`the clock of w1 jumps by ${byMs} ms`);
      machine.jumpWallClock(byMs);
    }
    const id = await zoo.settle(ids.next());
    noteNew(attempt, made, id, 'w1');
    if (id < last) attempt.fail(`an ID above ${inWords(last)}`, inWords(id), 'the next ID');
    last = id;
    await zoo.simulation.runFor(attempt.random.integer(4));
  }
}

/** Three workers generate IDs. In each round, one of them pauses, or crashes and restarts with a skewed clock. */
export async function workersVanish(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server({ config: { tickTimeMs: 500 } });
  await zoo.settle(zoo.start());
  const admin = await zoo.settle(zoo.connect('admin'));
  await zoo.settle(admin.ensurePath('/payout/ids/workers'));
  const taken = Array.from(
    { length: MAX_WORKERS - FREE_NUMBERS },
    (_, index) => `/payout/ids/workers/${index + FREE_NUMBERS}`,
  );
  await zoo.settle(admin.multi(taken.map((path) => ({ op: 'create' as const, path }))));
  await zoo.settle(admin.close());

  const made = new Map<bigint, string>();
  let double: (() => void) | null = null;
  const work = async (name: string): Promise<void> => {
    for (;;) {
      const client = await zoo.connect(name, OPTIONS).catch(unlessGone);
      if (client)
        await makeIds(client, (id) => {
          if (made.has(id)) double ??= () => noteNew(attempt, made, id, name);
          else made.set(id, name);
        });
      await client?.close();
    }
  };
  for (const name of MACHINES) void work(name);
  for (let round = 0; round < 20; round++) {
    const name = MACHINES[attempt.random.integer(3)] as string;
    const machine = zoo.simulation.machine(name);
    const byMs = attempt.random.integer(2 * LONGEST_JUMP_MS) - LONGEST_JUMP_MS;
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
    await zoo.simulation.run({ untilMs: zoo.simulation.nowMs + 1000, until: () => double !== null });
    (double as (() => void) | null)?.();
  }
}

/** One worker generates an ID every few seconds against a healthy server. */
export async function nobodyWaits(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1'));
  const ids = new SnowflakeIds(client, '/payout/ids');
  const { worker } = snowflakeParts(await zoo.settle(ids.next()));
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

// ---------------------------------------------------------------------------------------------------- helpers

/** Generates IDs until the session expires or a call times out. */
async function makeIds(client: ZooKeeper, note: (id: bigint) => void): Promise<void> {
  const ids = new SnowflakeIds(client, '/payout/ids');
  for (;;) {
    const id = await ids.next({ timeoutMs: 5000 }).catch(unlessGone);
    if (id === null) return;
    note(id);
    await new Promise<void>((resolve) => {
      client.world.clock.schedule(client.world.random.integer(40), resolve);
    });
  }
}

function noteNew<T extends bigint | number>(attempt: SimulatedAttempt, made: Map<T, string>, id: T, who: string): void {
  const other = made.get(id);
  if (other !== undefined)
    attempt.fail('a unique ID', `a duplicate of an ID from ${other}`, `the ID ${inWords(id)} from ${who}`);
  made.set(id, who);
}

function inWords(id: bigint | number): string {
  if (typeof id === 'number') return String(id);
  const { madeAt, worker, count } = snowflakeParts(id);
  return `${madeAt.toISOString().slice(11, 23)}/${worker}/${count}`;
}

function unlessGone(error: unknown): null {
  if (error instanceof ConnectError || hasErrorCode(error, ErrorCode.SessionExpired)) return null;
  if (hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
