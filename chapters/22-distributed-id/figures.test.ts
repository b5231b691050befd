/** Checks the figures in this chapter's text against the runs that it describes. */
import { expect, test } from 'vitest';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { IdBlockAllocator } from '#22-distributed-id/id-block-allocator.js';
import { clockSetBack } from '#22-distributed-id/scenarios/clock-set-back.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { nextSequentialNodeId } from '#22-distributed-id/simulation/sequential-node-id.js';
import { MAX_WORKERS, parseSnowflake } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { RecordedEnsemble } from '#testing/fixtures/recorded-ensemble.js';
import { chapterText, formatRoundedMs } from '#testing/harness/chapter-text.node.js';

const TEXT = chapterText(import.meta.dirname);

test('the cost of a thousand IDs', async () => {
  const generators: Readonly<Record<string, (client: ZooKeeper) => () => Promise<unknown>>> = {
    'a node for each': (client) => () => nextSequentialNodeId(client, '/payout'),
    'blocks of 100': (client) => nextOf(new Sequence(client, '/payout/orders')),
    'out of the time': (client) => nextOf(new SnowflakeIds(client, '/payout/ids')),
  };
  const rows: string[][] = [];
  for (const [name, createGenerator] of Object.entries(generators)) {
    const ensemble = await RecordedEnsemble.start();
    const next = createGenerator(await ensemble.client('w1', 1));
    const startMs = ensemble.zoo.simulation.nowMs;
    const zxid = (): bigint => ensemble.zoo.leader?.peer?.database.tree.lastProcessedZxid ?? 0n;
    const before = zxid();
    const timeMs = await ensemble.measureMs(async () => {
      for (let id = 0; id < 1000; id++) await next();
    });
    const requests = ensemble.rowsSince(startMs).filter(([, from]) => from === 'w1').length;
    rows.push([name, `${requests}`, `${zxid() - before}`, `${formatRoundedMs(timeMs)} ms`]);
  }
  expect(TEXT.table('| a thousand ids | requests | transactions | time |')).toEqual(rows);
});

const nextOf = (ids: { next(): Promise<unknown> }) => (): Promise<unknown> => ids.next();

test('duplicate IDs after the clock is set back', async () => {
  const { outcome } = await EnsembleRun.of(clockSetBack, { seed: 7 });
  const [count] = (outcome ?? '').split(' ');
  expect(TEXT.answerTo('How many of the next four payments')).toBe({ 0: 'None', 1: 'One', 3: 'Three' }[count ?? '']);
  const choices = { 'w1 uses': 'reserved timestamps' };
  const fixed = await EnsembleRun.of(clockSetBack, { seed: 7, choices });
  expect(fixed.outcome).toBe('every payment has a unique ID');
});

test('a paused worker and the successor that reuses its worker ID', async () => {
  const { zoo } = await RecordedEnsemble.start();
  const { simulation } = zoo;
  const admin = await zoo.settle(zoo.connect('admin'));
  await zoo.settle(admin.ensurePath('/payout/ids/workers'));
  const others = Array.from({ length: MAX_WORKERS }, (_, number) => number).filter((number) => number !== 17);
  const steps = others.map((number) => ({ op: 'create' as const, path: `/payout/ids/workers/${number}` }));
  await zoo.settle(admin.multi(steps));

  const startMs = simulation.nowMs;
  const startWallMs = simulation.machine('w1').world.clock.wallMs();
  const rows: string[][] = [];
  const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;
  const recordRow = (label: string, id: bigint): void => {
    const { madeAt, worker } = parseSnowflake(id);
    rows.push([seconds(simulation.nowMs - startMs), label, seconds(madeAt.getTime() - startWallMs), `${worker}`]);
  };
  const connect = (name: string) => zoo.settle(zoo.connect(name, { sessionTimeoutMs: 6000 }));
  const [w1, w2] = [await connect('w1'), await connect('w2')];
  const [first, second] = [new SnowflakeIds(w1, '/payout/ids'), new SnowflakeIds(w2, '/payout/ids')];
  recordRow('`w1`', await zoo.settle(first.next()));
  simulation.machine('w1').freeze(12_000);
  recordRow('`w2`', await zoo.settle(second.next()));
  await simulation.run({ untilMs: startMs + 12_000 });
  recordRow('`w1`, awake again', await first.next());
  recordRow('`w2`', await second.next());
  await simulation.run({ untilMs: startMs + 22_000 });
  expect(w1.status).toBe('lost');
  recordRow('`w1`, whose session is lost', await first.next());
  expect(TEXT.table('| after | makes an id | the time in it | its worker |')).toEqual(rows);
});

test('how long a worker can generate IDs without a server', async () => {
  const durations: number[] = [];
  // Partition just before and just after the second block is reserved.
  for (const partitionAfterMs of [15_000, 15_300]) {
    const zoo = new SimulatedServer({ seed: 7 });
    await zoo.settle(zoo.start());
    const ids = new SnowflakeIds(await zoo.settle(zoo.connect('w1')), '/payout/ids');
    const startMs = zoo.simulation.nowMs;
    const generateUntil = async (untilMs: number): Promise<void> => {
      while (zoo.simulation.nowMs < untilMs) {
        await zoo.settle(ids.next({ timeoutMs: 1 }));
        await zoo.simulation.runFor(100);
      }
    };
    await zoo.settle(ids.next());
    await generateUntil(startMs + partitionAfterMs);
    zoo.simulation.network.partition('w1', 'server');
    const partitionedAtMs = zoo.simulation.nowMs;
    await expect(generateUntil(Number.POSITIVE_INFINITY)).rejects.toThrow(/RequestTimeout|SessionExpired/);
    durations.push(Math.round((zoo.simulation.nowMs - partitionedAtMs) / 1000));
  }
  expect(TEXT.answerTo('All servers are gone.')).toBe(`For ${durations.join(' to ')} s`);
});

test('how many IDs are wasted by restarts', async () => {
  const zoo = new SimulatedServer({ seed: 7 });
  await zoo.settle(zoo.start());
  const allocator = new IdBlockAllocator(await zoo.settle(zoo.connect('w1')), '/payout/orders', 100);
  await zoo.settle(allocator.reserve(1));
  let used = 0;
  for (; !allocator.isLow(1); used++) allocator.allocate(1);
  const maxWasted = 100 - used + 100;
  const wastedPerYear = Math.ceil(maxWasted / 50) * 50 * 20 * 365;
  expect(TEXT.answerTo('starts and stops twenty times a day')).toBe(
    `${wastedPerYear}`.replace(/\B(?=(\d{3})+$)/g, ' '),
  );
});

test('what an ID reveals to an outsider', () => {
  const [id = '', parts] = TEXT.fenceAfter('What does it tell?');
  const { madeAt, worker, count } = parseSnowflake(BigInt(id));
  expect(parts).toBe(`${madeAt.toISOString()}, worker ${worker}, ${count}`);
});
