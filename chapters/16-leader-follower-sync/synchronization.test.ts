import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { planSync, type SyncPlan } from '#16-leader-follower-sync/synchronization.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { proves } from '#tests/harness/proves.js';

/** `2.3` is transaction 3 of epoch 2. */
function parseZxid(text: string): Zxid {
  const [epoch = '', counter = ''] = text.split('.');
  return zxid((BigInt(epoch) << 32n) + BigInt(counter));
}
const txns = (text: string): LoggedTxn[] =>
  text.split(' ').map((each) => ({ zxid: parseZxid(each), bytes: Buffer.from(each) }));
const formatTxns = (missing: readonly LoggedTxn[]): string => missing.map(({ bytes }) => bytes.toString()).join(' ');

/** @returns the history from `first`, or from its predecessor if it lacks `first`; null if the history starts later */
function historyFrom(history: readonly LoggedTxn[], first: Zxid): LoggedTxn[] | null {
  const at = history.findLastIndex((txn) => txn.zxid <= first);
  return at === -1 ? null : history.slice(at);
}

function plan(learner: string, leader: string): SyncPlan {
  const history = txns(leader);
  return planSync(parseZxid(learner), history.at(-1)?.zxid ?? zxid(0n), (first) => historyFrom(history, first));
}

describe('planSync', () => {
  test.each([
    ['the learner is up to date', '1.5', '1.4 1.5', 'diff', '', 'SY-2'],
    ['the learner is behind', '1.3', '1.2 1.3 1.4 1.5', 'diff', '1.4 1.5', 'SY-4'],
    ['the learner has missed whole epochs', '1.3', '1.2 1.3 2.1 3.1', 'diff', '2.1 3.1', 'SY-7'],
    ['the learner is in a new epoch but has none of its transactions', '2.0', '1.2 1.3 2.1', 'diff', '2.1', 'SY-7'],
    ['the new epoch has no transactions yet', '2.0', '1.2 1.3', 'diff', '', 'SY-8'],
    ['the learner has an uncommitted transaction', '1.6', '1.4 1.5', 'trunc 1.5', '', 'SY-3'],
    ['the learner is ahead in an epoch that the leader lacks', '9.1', '1.4 1.5', 'trunc 1.5', '', 'SY-3'],
    [
      "the learner's last transaction is missing from the middle of the leader's history",
      '1.5',
      '1.2 1.4 1.6',
      'trunc 1.4',
      '1.6',
      'SY-7',
    ],
    ['the histories diverged before a later epoch', '1.5', '1.2 1.4 2.1', 'snap', '', 'SY-7'],
    ["the leader's history does not reach back far enough", '1.1', '1.4 1.5', 'snap', '', 'SY-6'],
  ])('when %s', (_description, learner, leader, expectedKind, missing, id) => {
    const syncPlan = plan(learner, leader);
    expect(
      syncPlan.kind === 'trunc' ? `trunc ${formatTxns(txnsUpTo(leader, syncPlan.truncZxid).slice(-1))}` : syncPlan.kind,
    ).toBe(expectedKind);
    expect(syncPlan.kind === 'snap' ? '' : formatTxns(syncPlan.missing)).toBe(missing);
    proves(id);
  });

  test("leaves the learner with the leader's history, for any pair of histories", async () => {
    const kinds = new Set<string>();
    const lengthsOfEpochs = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.property(
        lengthsOfEpochs,
        fc.nat(),
        fc.nat({ max: 2 }),
        fc.nat({ max: 3 }),
        (lengths, shared, lost, evictedCount) => {
          const leader = lengths.flatMap((length, i) => txns(txnsOfEpoch(i + 1, length)));
          const learner = leader.slice(0, 1 + (shared % leader.length));
          const last = learner.at(-1)?.zxid ?? zxid(0n);
          // Uncommitted proposals that only the learner received before the epoch ended.
          const isEndOfEpoch = !leader.some(({ zxid: other }) => other === last + 1n);
          if (isEndOfEpoch)
            for (let i = 1; i <= lost; i++) learner.push({ zxid: zxid(last + BigInt(i)), bytes: UNCOMMITTED_BYTES });
          const retained = leader.slice(evictedCount % leader.length);
          const lastOf = (history: readonly LoggedTxn[]): Zxid => history.at(-1)?.zxid ?? zxid(0n);
          const syncPlan = planSync(lastOf(learner), lastOf(leader), (first) => historyFrom(retained, first));
          kinds.add(syncPlan.kind);
          expect(formatTxns(applyPlan(syncPlan, learner, leader))).toBe(formatTxns(leader));
        },
      ),
      { numRuns: 2000 },
    );
    expect(kinds.size).toBe(3);
  });
});

const txnsUpTo = (text: string, last: Zxid): LoggedTxn[] => txns(text).filter((txn) => txn.zxid <= last);
const txnsOfEpoch = (epoch: number, length: number): string =>
  Array.from({ length }, (_, i) => `${epoch}.${i + 1}`).join(' ');
const UNCOMMITTED_BYTES = Buffer.from('lost');

/** Returns the learner's history after it has carried out the plan. */
function applyPlan(
  syncPlan: SyncPlan,
  learner: readonly LoggedTxn[],
  leader: readonly LoggedTxn[],
): readonly LoggedTxn[] {
  if (syncPlan.kind === 'snap') return leader;
  const kept = syncPlan.kind === 'diff' ? learner : learner.filter((txn) => txn.zxid <= syncPlan.truncZxid);
  return [...kept, ...syncPlan.missing];
}
