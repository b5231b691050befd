/** Checks the chapter's figures against the simulated runs that they describe. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { planSync } from '#16-leader-follower-sync/synchronization.js';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { divergentHistory } from '#simulator/scenarios/16-leader-follower-sync/divergent-history.js';
import { RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('16-leader-follower-sync');

/** Returns the packets that a restarted server and its leader exchange, up to UPTODATE. */
async function rejoin(serving: RecordedEnsemble, id: number): Promise<string[][]> {
  const { zoo } = serving;
  const startMs = zoo.simulation.nowMs;
  await zoo.settle(zoo.member(id).start());
  await zoo.simulation.runFor(1000);
  const name = `zoo${id}`;
  const rows = serving.rowsSince(startMs).filter(([, from = '', to = '']) => to !== '' && [from, to].includes(name));
  const end = rows.findIndex(([, , , packet]) => packet === 'UPTODATE');
  return rows.slice(0, end + 1).map(([, ...row]) => row);
}

test('DIFF', async () => {
  const serving = await RecordedEnsemble.start();
  const w1 = await serving.client('w1', 2);
  serving.zoo.member(1).crash();
  for (const batch of [8, 9, 10]) await serving.zoo.settle(w1.setData('/payout', `batch=${batch}`));
  TEXT.hasTable('| From | To | Packet in a DIFF synchronization |', await rejoin(serving, 1));
});

/** Leader 3 logs two transactions that reach no follower, then loses power. */
async function leadAlone(): Promise<RecordedEnsemble> {
  const serving = await RecordedEnsemble.start();
  const { zoo } = serving;
  const { network } = zoo.simulation;
  const w3 = await serving.client('w3', 3);
  network.isolate('zoo3');
  network.heal('zoo3', 'w3');
  for (const batch of [8, 9]) w3.setData('/payout', `batch=${batch}`).catch(() => {});
  await zoo.simulation.runFor(50);
  zoo.member(3).crash();
  await zoo.simulation.runFor(15_000);
  network.heal();
  await zoo.untilAgreed();
  return serving;
}

test('TRUNC', async () => {
  const serving = await leadAlone();
  TEXT.hasTable('| From | To | Packet in a TRUNC synchronization |', await rejoin(serving, 3));
});

test('SNAP', async () => {
  const serving = await leadAlone();
  const w1 = await serving.zoo.settle(serving.zoo.connect('w1', { to: 2 }));
  await serving.zoo.settle(w1.setData('/payout', 'batch=8'));
  TEXT.hasTable('| From | To | Packet in a SNAP synchronization |', await rejoin(serving, 3));
});

test("the modes that the simulation's choices produce", async () => {
  const rows = [
    ['did nothing', 'write batch=10', 'DIFF'],
    ['logged two writes that no other server has', 'write nothing', 'TRUNC'],
    ['logged two writes that no other server has', 'are still committing batch=10', 'TRUNC'],
    ['logged two writes that no other server has', 'write batch=10', 'SNAP'],
  ];
  const received: string[] = [];
  for (const [before = '', meanwhile = '', mode] of rows) {
    const choices = { 'before, zoo3': before, 'meanwhile, the others': meanwhile };
    for (const [name, value] of Object.entries(choices)) expect(divergentHistory.choices?.[name]).toContain(value);
    const { entries } = await EnsembleRun.of(divergentHistory, { seed: 7, choices });
    const packets = entries.flatMap((entry) => (entry.kind === 'quorum' && entry.to === 'zoo3' ? [entry.text] : []));
    const types = packets
      .map((text) => text.split(' ')[0])
      .filter((type) => type !== 'LEADERINFO' && type !== 'REVALIDATE');
    expect(types[0]).toBe(mode);
    received.push(types.join(' '));
  }
  expect(received[2]).toMatch(/^TRUNC PROPOSAL /);
});

test('the table of synchronization plans', () => {
  const at = (epoch: number, counter: number): Zxid => zxid((BigInt(epoch) << 32n) + BigInt(counter));
  const committed = [at(1, 1), at(1, 2), at(1, 3), at(1, 4), at(1, 5), at(2, 1), at(2, 2), at(2, 3)].map((id) => ({
    zxid: id,
    bytes: Buffer.alloc(0),
  }));
  const historyFrom = (from: Zxid) => {
    const index = committed.findLastIndex((txn) => txn.zxid <= from);
    return index < 0 ? null : committed.slice(index);
  };
  const lastZxids = [at(2, 3), at(2, 1), at(1, 5), at(1, 4), at(2, 0), at(2, 4), at(1, 6), at(0, 0)];
  const rows = lastZxids.map((last) => {
    const plan = planSync(last, at(2, 3), historyFrom);
    const missing = plan.kind === 'snap' ? 'a snapshot' : `${plan.missing.length} transactions`;
    const truncation = plan.kind === 'trunc' ? `, after truncating to 0x${hex(plan.truncZxid)}` : '';
    return [`0x${hex(last)}`, plan.kind.toUpperCase(), `${missing}${truncation}`];
  });
  TEXT.hasTable("| Learner's last zxid | Mode | What the learner receives |", rows);
});
