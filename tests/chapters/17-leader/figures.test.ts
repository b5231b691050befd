/** Checks the chapter's figures against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { pipelinedWrites } from '#simulator/scenarios/17-leader/pipelined-writes.js';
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
  expect(TEXT.table('| Time (ms) | From | To | Event |')).toEqual(serving.rowsSince(startMs));
  expect(TEXT.prose).toContain(`The reply reaches \`w1\` after ${tookMs.toFixed(1)} ms.`);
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
  expect(TEXT.table('| `w1` is connected to | Write latency | Read latency |')).toEqual(rows);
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
  expect(TEXT.prose).toContain(`goes from ${median(healthy).toFixed(1)} ms to ${median(onePaused).toFixed(1)} ms`);
  expect(formatRoundedMs(Math.max(...onePaused))).toBe('10');
  expect(TEXT.prose).toContain(`one write blocks for ${formatRoundedMs(Math.max(...bothPaused))} ms`);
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
  expect(TEXT.prose).toContain(
    `they all have their replies after ${tookMs.toFixed(0)} ms. Those writes take just ${zoo3} fsyncs on the leader, ${zoo1} on \`zoo1\` and ${zoo2} on \`zoo2\`.`,
  );
});

test.each([
  ['both are healthy', '4 of 4 writes succeed; zoo1, zoo2 and zoo3 have batch=11'],
  ['zoo2 has a slow disk', '4 of 4 writes succeed before the first fsync of zoo2; zoo1, zoo2 and zoo3 have batch=11'],
  ['both are partitioned from the leader', '0 of 4 writes succeed; zoo1, zoo2 and zoo3 have batch=7'],
])('the simulation of pipelined writes (followers: %s)', async (followers, outcome) => {
  const run = await EnsembleRun.of(pipelinedWrites, { seed: 7, choices: { followers } });
  expect(run.outcome).toBe(outcome);
  const packets = run.entries.flatMap((entry) => (entry.kind === 'quorum' && entry.to === 'zoo1' ? [entry.text] : []));
  // Several proposals are in flight before the first commit.
  expect(packets.slice(0, 3).map((text) => text.split(' ')[0])).toEqual(Array(3).fill('PROPOSAL'));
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
  expect(TEXT.prose).toContain(`After ${formatRoundedMs(zoo.simulation.nowMs - startMs)} ms, the write fails`);
  await zoo.simulation.runUntil(() => zoo.member(2).state === 'leading', { withinMs: 1000 });
  const w2 = await zoo.settle(zoo.connect('w2', { to: 2 }));
  expect((await zoo.settle(w2.getData('/payout'))).data?.toString()).toBe('batch=7');
  network.heal();
  await zoo.untilAgreed();
  await zoo.simulation.runFor(1000);
  expect(zoo.member(3).state).toBe('following');
  expect((await zoo.settle(w2.getData('/payout'))).data?.toString()).toBe('batch=7');
});
