/** Checks the chapter's figures against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { median, RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText, formatRoundedMs } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('17-leader');

test('the trace of one write', async () => {
  const serving = await RecordedEnsemble.start({ observers: 1 });
  const { zoo } = serving;
  const w1 = await serving.client('w1', 1);
  const startMs = zoo.simulation.nowMs;
  const tookMs = await serving.measureMs(() => w1.setData('/payout', 'batch=8'));
  await zoo.simulation.runFor(10);
  const rows = serving.rowsSince(startMs);
  TEXT.hasTable('| Time (ms) | From | To | Event |', rows);
  const [first, second] = rows.flatMap(([atMs, , , event]) => (event === 'fsync completes' ? [atMs] : []));
  TEXT.says`Before ${first} ms, no disk is certain`;
  TEXT.says`At ${first} ms it is in one log`;
  TEXT.says`From ${second} ms on it is in two`;
  TEXT.says`The reply reaches \`w1\` after ${tookMs.toFixed(1)} ms.`;
});

test("latency by the role of the client's server", async () => {
  const rows: string[][] = [];
  for (const [server, to] of [
    ['the leader', 3],
    ['a follower', 1],
    ['an observer', 4],
  ] as const) {
    const serving = await RecordedEnsemble.start({ observers: 1 });
    const w1 = await serving.client('w1', to);
    const writes: number[] = [];
    const reads: number[] = [];
    for (let i = 0; i < 200; i++) {
      writes.push(await serving.measureMs(() => w1.setData('/payout', 'batch=8')));
      reads.push(await serving.measureMs(() => w1.getData('/payout')));
    }
    rows.push([server, `${median(writes).toFixed(1)} ms`, `${median(reads).toFixed(1)} ms`]);
  }
  TEXT.hasTable('| `w1` is connected to | Write latency | Read latency |', rows);
});

test('write latency with paused followers', async () => {
  const runs: number[][] = [];
  for (const ids of [[], [2], [1, 2]]) {
    const serving = await RecordedEnsemble.start();
    const w1 = await serving.client('w1', 3);
    for (const id of ids) serving.zoo.member(id).machine.freeze(5000);
    const writes: number[] = [];
    for (let i = 0; i < 50; i++) writes.push(await serving.measureMs(() => w1.setData('/payout', 'batch=8')));
    runs.push(writes);
  }
  const [healthy = [], onePaused = [], bothPaused = []] = runs;
  TEXT.says`goes from ${median(healthy).toFixed(1)} ms to ${median(onePaused).toFixed(1)} ms`;
  expect(Math.max(...onePaused)).toBeLessThan(3 * median(healthy));
  TEXT.says`one write blocks for ${formatRoundedMs(Math.max(...bothPaused))} ms`;
});

test('group commit of concurrent writes', async () => {
  const serving = await RecordedEnsemble.start();
  const { zoo } = serving;
  await serving.client('first', 1);
  const clients = await zoo.settle(
    Promise.all(Array.from({ length: 100 }, (_, index) => zoo.connect(`w${index + 1}`, { to: 1 + (index % 3) }))),
  );
  await zoo.simulation.runFor(100);
  const startMs = zoo.simulation.nowMs;
  const tookMs = await serving.measureMs(() => Promise.all(clients.map((each) => each.setData('/payout', 'batch=8'))));
  const { zoo1, zoo2, zoo3 } = serving.fsyncsSince(startMs);
  TEXT.says`they all have their replies after ${tookMs.toFixed(0)} ms. Those writes take just ${zoo3} fsyncs on the
    leader, ${zoo1} on \`zoo1\` and ${zoo2} on \`zoo2\`.`;
});

test('a leader that is partitioned from its followers but not from its client', async () => {
  const serving = await RecordedEnsemble.start();
  const { zoo } = serving;
  const { network } = zoo.simulation;
  const w1 = await serving.client('w1', 3);
  network.partition('zoo3', 'zoo1');
  network.partition('zoo3', 'zoo2');
  const startMs = zoo.simulation.nowMs;
  const error = await zoo.settle(w1.setData('/payout', 'batch=8').catch((thrown: unknown) => thrown));
  expect(error).toBeInstanceOf(KeeperException);
  expect(String(error)).toContain('ConnectionLoss');
  TEXT.says`After ${formatRoundedMs(zoo.simulation.nowMs - startMs)} ms, the write fails`;
  await zoo.simulation.runUntil(() => zoo.member(2).state === 'leading', { withinMs: 1000 });
  const w2 = await zoo.settle(zoo.connect('w2', { to: 2 }));
  expect((await zoo.settle(w2.getData('/payout'))).data?.toString()).toBe('batch=7');
  network.heal();
  await zoo.untilAgreed();
  await zoo.simulation.runFor(1000);
  expect(zoo.member(3).state).toBe('following');
  expect((await zoo.settle(w2.getData('/payout'))).data?.toString()).toBe('batch=7');
});
