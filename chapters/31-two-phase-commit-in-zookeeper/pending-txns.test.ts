import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { OutOfOrderError, PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { proves } from '#testing/harness/proves.js';

const LAST = 0x1_0000_0005n;
const txn = (number: bigint): LoggedTxn => ({ zxid: zxid(number), bytes: Buffer.from(`${number}`) });

/** @returns what a learner holds that has applied everything up to `LAST`, and was told of these since */
function withProposals(...proposed: bigint[]): PendingTxns {
  const txns = new PendingTxns(zxid(LAST));
  for (const number of proposed) expect(txns.propose(txn(number))).toBe(true);
  return txns;
}

describe('what a learner was told of', () => {
  test('is committed in its order, and handed over for that', () => {
    const txns = withProposals(LAST + 1n, LAST + 2n);
    expect(txns.commit(zxid(LAST + 1n))).toEqual(txn(LAST + 1n));
    expect(txns.uncommitted).toEqual([txn(LAST + 2n)]);
    expect(txns.commit(zxid(LAST + 2n))).toEqual(txn(LAST + 2n));
  });

  test('is passed over when it is there already, with its commit: a tree may hold more than it is named after', () => {
    const txns = withProposals();
    expect(txns.propose(txn(LAST))).toBe(false);
    expect(txns.commit(zxid(LAST))).toBeNull();
    expect(txns.uncommitted).toEqual([]);
    proves('SY-11');
  });

  test('may begin anywhere in a later epoch', () => {
    expect(withProposals(LAST + 1n, 0x2_0000_0001n, 0x2_0000_0002n).uncommitted).toHaveLength(3);
  });

  test('has no gap within an epoch', () => {
    const txns = withProposals(LAST + 1n);
    expect(() => txns.propose(txn(LAST + 3n))).toThrow(
      new OutOfOrderError('proposed 0x100000008 right after 0x100000006'),
    );
    proves('LS-8');
  });

  test.each([
    ['the next one', [LAST + 1n, LAST + 2n], 'committed 0x100000007, but 0x100000006 is next'],
    ['any', [], 'committed 0x100000007, but nothing was proposed'],
  ])('ends it all when a commit is not of %s', (_what, proposed, message) => {
    expect(() => withProposals(...proposed).commit(zxid(LAST + 2n))).toThrow(new OutOfOrderError(message));
    proves('ZB-13');
  });
});
