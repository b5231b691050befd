import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { OutOfOrderError, PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { proves } from '#tests/harness/proves.js';

const LAST = 0x1_0000_0005n;
const txn = (number: bigint): LoggedTxn => ({ zxid: zxid(number), bytes: Buffer.from(`${number}`) });

/** @returns the state of a learner that has applied up to `LAST` and has received these proposals */
function withProposals(...proposed: bigint[]): PendingTxns {
  const txns = new PendingTxns(zxid(LAST));
  for (const number of proposed) expect(txns.propose(txn(number))).toBe(true);
  return txns;
}

describe('PendingTxns', () => {
  test('returns the proposals in order as they are committed', () => {
    const txns = withProposals(LAST + 1n, LAST + 2n);
    expect(txns.commit(zxid(LAST + 1n))).toEqual(txn(LAST + 1n));
    expect(txns.uncommitted).toEqual([txn(LAST + 2n)]);
    expect(txns.commit(zxid(LAST + 2n))).toEqual(txn(LAST + 2n));
  });

  test('skips the proposal and commit of a transaction that a fuzzy snapshot already contains', () => {
    const txns = withProposals();
    expect(txns.propose(txn(LAST))).toBe(false);
    expect(txns.commit(zxid(LAST))).toBeNull();
    expect(txns.uncommitted).toEqual([]);
    proves('SY-11');
  });

  test('accepts a jump to a later epoch', () => {
    expect(withProposals(LAST + 1n, 0x2_0000_0001n, 0x2_0000_0002n).uncommitted).toHaveLength(3);
  });

  test('rejects a gap within an epoch', () => {
    const txns = withProposals(LAST + 1n);
    expect(() => txns.propose(txn(LAST + 3n))).toThrow(
      new OutOfOrderError('proposed 0x100000008 right after 0x100000006'),
    );
    proves('LS-8');
  });

  test.each([
    ['is not the oldest proposal', [LAST + 1n, LAST + 2n], 'committed 0x100000007, but 0x100000006 is next'],
    ['was never proposed', [], 'committed 0x100000007, but nothing was proposed'],
  ])('throws if a committed zxid %s', (_what, proposed, message) => {
    expect(() => withProposals(...proposed).commit(zxid(LAST + 2n))).toThrow(new OutOfOrderError(message));
    proves('ZB-13');
  });
});
