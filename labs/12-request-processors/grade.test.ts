/** The checks of lab 12, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import { zxid } from '#06-network-protocol/ids.js';
import { compared, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { CHANGES_COMPARISON } from './grade-calls.js';
import { ALICE, BOB, ChangesUnderTest, ErrorCode, errorTxn, SUCCESS_TXN } from './grade-changes.js';
import {
  ANY,
  checkSessionClose,
  comparePipelined,
  comparePipelinedUnderLoad,
  MULTIS,
  SIMPLE,
} from './grade-clients.js';
import { CHANGES_SITUATIONS } from './grade-fixture.js';

const SEES_OUTSTANDING_CHANGES = 'A request is validated against the state after all earlier transactions.';
const FAILURE_ROLLS_BACK = 'A failed request leaves no records: the next request sees the same state as without it.';
const MULTI_IS_ATOMIC = 'A multi is atomic: either all its steps take effect or none does.';
const RELEASED_WHEN_APPLIED = 'A record is kept until its transaction is applied, and no longer.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';
const CLOSE_DELETES_EPHEMERALS = 'Closing a session deletes exactly the ephemeral nodes that it owns at that point.';

// ------------------------------------------------------------------------- 12.1 adding and finding records

unit(
  {
    gap: '12.1',
    name: 'without outstanding changes, find returns the state in the tree',
    invariant: SEES_OUTSTANDING_CHANGES,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.expectFound('/payout', 0);
    test.expectFound('/nothing', null);
    attempt.equal(test.changes.find('/')?.childCount, 2, "the childCount of find('/')");
  },
);

unit(
  { gap: '12.1', name: 'find sees a change before it is applied to the tree', invariant: SEES_OUTSTANDING_CHANGES },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.add({ path: '/payout', version: 1 });
    test.expectFound('/payout', 1);
    test.add({ path: '/payout/leader' });
    test.expectFound('/payout/leader', 0);
  },
);

unit(
  {
    gap: '12.1',
    name: 'a node with an outstanding delete is not found until it is re-created',
    invariant: SEES_OUTSTANDING_CHANGES,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.add({ path: '/payout/leader', version: 7 });
    test.add({ path: '/payout/leader', exists: false });
    test.expectFound('/payout/leader', null);
    test.add({ path: '/payout/leader', version: 0 });
    test.expectFound('/payout/leader', 0);
  },
);

unit(
  {
    gap: '12.1',
    name: "creating a child updates the parent's childCount, cversion and pzxid",
    invariant: SEES_OUTSTANDING_CHANGES,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    for (const txnZxid of [5n, 6n]) {
      attempt.record(`addToChildCount(require('/payout'), ${txnZxid}, 1)`);
      test.changes.addToChildCount(test.changes.require('/payout'), zxid(txnZxid), 1);
    }
    const { childCount, cversion, pzxid, version } = test.changes.require('/payout');
    attempt.equal(
      { childCount, cversion, pzxid, version },
      { childCount: 2, cversion: 2, pzxid: zxid(6n), version: 0 },
      "find('/payout')",
    );
  },
);

unit(
  {
    gap: '12.1',
    name: 'cversion wraps around as a signed 32-bit integer',
    invariant: SEES_OUTSTANDING_CHANGES,
    cornerCase: 'A JavaScript number keeps growing where a Java int turns negative. Append `| 0` to the result.',
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    attempt.record('addToChildCount(/payout with cversion 2147483647, 1, 1)');
    test.changes.addToChildCount({ ...test.changes.require('/payout'), cversion: 2 ** 31 - 1 }, zxid(1n), 1);
    attempt.equal(test.changes.require('/payout').cversion, -(2 ** 31), "the cversion of find('/payout')");
  },
);

// ---------------------------------------------------------------------- 12.2 rolling back a failed request

unit(
  { gap: '12.2', name: 'a successful request keeps its records', invariant: SEES_OUTSTANDING_CHANGES },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const body = test.decide([{ path: '/payout', version: 1 }, { path: '/payout/leader' }]);
    attempt.equal(body, SUCCESS_TXN, 'the transaction');
    test.expectFound('/payout', 1);
    test.expectFound('/payout/leader', 0);
  },
);

unit(
  {
    gap: '12.2',
    name: 'a failed request is rolled back and yields an error transaction',
    invariant: FAILURE_ROLLS_BACK,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const body = test.decide([{ path: '/payout', version: 1 }, { path: '/payout/leader' }], ErrorCode.NoAuth);
    attempt.equal(body, errorTxn(ErrorCode.NoAuth), 'the transaction');
    test.expectFound('/payout', 0);
    test.expectFound('/payout/leader', null);
  },
);

unit(
  { gap: '12.2', name: 'a rollback removes several records of the same node', invariant: FAILURE_ROLLS_BACK },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const versions = [1, 2, 3].map((version) => ({ path: '/payout', version }));
    test.decide([...versions, { path: '/payout/leader', version: 1 }], ErrorCode.BadVersion);
    test.expectFound('/payout', 0);
    test.expectFound('/payout/leader', null);
  },
);

unit(
  { gap: '12.2', name: 'a rollback keeps the records of earlier requests', invariant: FAILURE_ROLLS_BACK },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.decide([{ path: '/payout', version: 1 }]);
    test.decide([{ path: '/payout/leader' }], ErrorCode.NoAuth);
    test.decide([], ErrorCode.NoNode);
    test.expectFound('/payout', 1);
    test.expectFound('/payout/leader', null);
  },
);

// ------------------------------------------------------------------------------------------ 12.3 atomic multi

unit({ gap: '12.3', name: 'each step builds on the earlier steps', invariant: MULTI_IS_ATOMIC }, (attempt) => {
  const test = new ChangesUnderTest(attempt);
  const bodies = test.decideSteps([[{ path: '/payout', version: 1 }], [{ path: '/payout', version: 2 }]]);
  test.expectSteps(bodies, 'done', 'done');
  test.expectFound('/payout', 2);
});

unit(
  { gap: '12.3', name: 'a failed step rolls back the records of all steps', invariant: MULTI_IS_ATOMIC },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const bodies = test.decideSteps([
      [{ path: '/payout', version: 1 }],
      [{ path: '/payout/leader' }],
      ErrorCode.NoNode,
      [],
    ]);
    test.expectSteps(bodies, 'done', 'done', ErrorCode.NoNode, ErrorCode.RuntimeInconsistency);
    test.expectFound('/payout', 0);
    test.expectFound('/payout/leader', null);
  },
);

// ------------------------------------------------------------------------------ 12.4 releasing applied records

unit(
  { gap: '12.4', name: "an applied transaction's records are released", invariant: RELEASED_WHEN_APPLIED },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const first = test.prepare({ path: '/payout', version: 1 }, { path: '/payout/leader' });
    attempt.equal(test.changes.count, 2, 'the number of records');
    test.applied(first);
    attempt.equal(test.changes.count, 0, 'the number of records');
    test.expectFound('/payout', 0);
    test.expectFound('/payout/leader', null);
  },
);

unit(
  { gap: '12.4', name: 'the records of later transactions are kept', invariant: RELEASED_WHEN_APPLIED },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    const first = test.prepare({ path: '/payout', version: 1 }, { path: '/payout/leader', version: 1 });
    const second = test.prepare({ path: '/payout', version: 2 });
    test.prepare({ path: '/payout/leader', version: 3 });
    test.applied(first);
    test.expectFound('/payout', 2);
    test.expectFound('/payout/leader', 3);
    test.applied(second);
    test.expectFound('/payout', 0);
    attempt.equal(test.changes.count, 1, 'the number of records');
  },
);

unit(
  { gap: '12.4', name: 'one call releases the records of several transactions', invariant: RELEASED_WHEN_APPLIED },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.prepare({ path: '/payout', version: 1 });
    const second = test.prepare({ path: '/payout/leader' });
    test.prepare({ path: '/payout/w1' });
    test.applied(second);
    attempt.equal(test.changes.count, 1, 'the number of records');
    test.expectFound('/payout', 0);
  },
);

unit(
  {
    gap: '12.4',
    name: 'memory stays bounded when there is always an outstanding transaction',
    invariant: RELEASED_WHEN_APPLIED,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.runWithoutIdling(10_000);
    attempt.equal(test.changes.count, 1, 'the number of records');
    const { retainedCount } = test;
    const description = 'the number of retained records, map entries or array slots';
    if (retainedCount > 10_000)
      attempt.fail(
        'at most 10000: those of one transaction, plus a bounded number not yet freed',
        `${retainedCount}`,
        description,
      );
  },
);

// ---------------------------------------------------------------------------- 12.5 a session's ephemeral nodes

unit(
  {
    gap: '12.5',
    name: 'ephemerals includes nodes in the tree and outstanding creates',
    invariant: CLOSE_DELETES_EPHEMERALS,
  },
  (attempt) => {
    const test = new ChangesUnderTest(attempt);
    test.createInTree('/w1', ALICE);
    test.createInTree('/w2', BOB);
    test.prepare({ path: '/w3', owner: ALICE }, { path: '/payout', version: 1 });
    test.prepare({ path: '/w4', owner: BOB });
    attempt.record("ephemerals(alice's session)");
    attempt.equal(test.changes.ephemerals(ALICE).sort(), ['/w1', '/w3']);
    attempt.record("ephemerals(bob's session)");
    attempt.equal(test.changes.ephemerals(BOB).sort(), ['/w2', '/w4']);
  },
);

// ------------------------------------------------------------------------------------------- simulated checks

simulated(
  {
    gap: '12.1',
    name: 'pipelined requests get the same replies as sequential ones',
    invariant: SEES_OUTSTANDING_CHANGES,
    points: 3,
    seeds: 10,
  },
  (attempt) => comparePipelined(attempt, SIMPLE),
);

simulated(
  {
    gap: '12.3',
    name: 'pipelined multis get the same replies as sequential ones',
    invariant: MULTI_IS_ATOMIC,
    points: 3,
    seeds: 10,
  },
  (attempt) => comparePipelined(attempt, MULTIS),
);

simulated(
  {
    gap: '12.4',
    name: 'pipelined requests get the same replies on a slow disk with a concurrent writer',
    invariant: RELEASED_WHEN_APPLIED,
    points: 3,
    seeds: 8,
  },
  (attempt) => comparePipelinedUnderLoad(attempt, ANY),
);

simulated(
  {
    gap: '12.5',
    name: 'closing a session deletes exactly the nodes that it owns by then',
    invariant: CLOSE_DELETES_EPHEMERALS,
    points: 3,
    seeds: 12,
  },
  checkSessionClose,
);

const { highEpoch, ...ORDINARY_SITUATIONS } = CHANGES_SITUATIONS;

compared(
  {
    gap: '12.5',
    name: 'random sequences of prepared and applied transactions match the reference',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  { ...CHANGES_COMPARISON, configurations: [zxid(0n)] },
);

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '12.4',
    name: 'random sequences with zxids beyond 53 bits',
    invariant: MATCHES_CONTRACT,
    situations: [highEpoch],
    cornerCase: USE_BIGINTS,
  },
  CHANGES_COMPARISON,
);
