/** Checks the chapter's figures against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.js';
import { RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('18-follower');
const READS = 300;

test("how often a follower's read is stale", async () => {
  const staleCounts: number[] = [];
  for (const afterMs of [0, 1]) {
    const serving = await RecordedEnsemble.start();
    const { zoo } = serving;
    const [w1, w2] = [await serving.client('w1', 3), await serving.client('w2', 1)];
    const isStale = async (data: string, isSynced: boolean): Promise<boolean> => {
      await zoo.settle(w1.setData('/payout', data));
      if (afterMs > 0) await zoo.simulation.runFor(afterMs);
      if (isSynced) void w2.sync('/payout');
      return (await zoo.settle(w2.getData('/payout'))).data?.toString() !== data;
    };
    let [stale, staleAfterSync] = [0, 0];
    for (let read = 0; read < READS; read++) {
      if (await isStale(`batch=${read}`, false)) stale++;
      if (await isStale(`synced=${read}`, true)) staleAfterSync++;
    }
    expect(staleAfterSync).toBe(0);
    staleCounts.push(stale);
  }
  TEXT.says`In the simulator, ${staleCounts[0]} of ${READS} such reads are stale, and only ${staleCounts[1]} if`;
});

test('a follower that is partitioned from its leader', async () => {
  const serving = await RecordedEnsemble.start();
  const { zoo } = serving;
  const [w1, w2] = [await serving.client('w1', 1), await serving.client('w2', 2)];
  zoo.simulation.network.partitionOneWay('zoo3', 'zoo2');
  await zoo.settle(w1.setData('/payout', 'batch=8'));
  const startMs = zoo.simulation.nowMs;
  const rows: string[][] = [];
  for (const second of [0, 5, 9, 10]) {
    await zoo.simulation.runFor(Math.max(0, startMs + second * 1000 - zoo.simulation.nowMs));
    const answer = w2.getData('/payout').then(
      ({ data }) => String(data),
      (error) => (String(error).includes('ConnectionLoss') ? 'ConnectionLoss' : String(error)),
    );
    rows.push([`${second} s`, await zoo.settle(answer)]);
  }
  expect(rows).toEqual([
    ['0 s', 'batch=7'],
    ['5 s', 'batch=7'],
    ['9 s', 'batch=7'],
    ['10 s', 'ConnectionLoss'],
  ]);
  expect(TEXT.answerTo('For how long does zoo2 keep answering')).toBe('For syncLimit, which is ten seconds');
});

test('a client whose last zxid is ahead of its new server', async () => {
  const serving = await RecordedEnsemble.start();
  const { zoo, clients } = serving;
  await serving.client('w0', 1);
  const w1 = await zoo.settle(connect(zoo.simulation.machine('w1').world, 'zoo1:2181,zoo2:2181'));
  zoo.simulation.network.partition('zoo3', 'zoo2');
  await zoo.settle(w1.setData('/payout', 'batch=8'));
  expect(clients.entries.findLast((entry) => entry.kind === 'packet')).toMatchObject({ from: 'zoo1', to: 'w1' });
  zoo.member(1).kill();
  await zoo.simulation.runFor(3000);
  zoo.simulation.network.heal();
  await zoo.simulation.runFor(3000);
  expect((await zoo.settle(w1.getData('/payout'))).data?.toString()).toBe('batch=8');
  const refusals = zoo.member(2).machine.logEntries.filter(({ message }) => message.startsWith('refusing a client'));
  expect(refusals[0]?.message).toContain('client must try another server');
});
