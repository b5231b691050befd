/** The checks for lab 01, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { compared, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { ORDINARY_COMPARISON, TREE_COMPARISON } from './grade-calls.js';
import { randomOperations } from './grade-clients.js';
import { busyWriters, closingSessions, expectSameTreeAfterRestart } from './grade-restarts.js';
import { TREE_SITUATIONS } from './grade-situations.js';
import { ALICE, BOB, TreeUnderTest } from './grade-trees.js';

const INDEPENDENT_FIELDS = 'Each Stat field tracks one kind of change, and no other operation affects it.';
const PARENT_UPDATE = 'A create or delete updates only the Stat fields of the parent that describe its children.';
const IDEMPOTENT_REPLAY =
  'Replay is idempotent: a transaction fills in what is missing and never rolls back newer state.';
const EPHEMERAL_LIFETIME = 'An ephemeral node is deleted when its own session ends, regardless of other sessions.';
const MATCHES_CONTRACT = 'Each method does what its doc comment specifies.';

// ---------------------------------------------------------------------------------------- 01.1 building the Stat

unit({ gap: '01.1', name: "stat() reports the node's fields", invariant: INDEPENDENT_FIELDS }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  const fields = { czxid: 11, mzxid: 12, pzxid: 13, ctime: 14, mtime: 15, version: 16, aversion: 17 };
  tree.restore('/payout', fields, 'batch=100 €');
  // One group of the handout's table at a time, so that a failure names only a few fields.
  tree.expectStat('/payout', { czxid: 11, ctime: 14, ephemeralOwner: 0n as never });
  tree.expectStat('/payout', { version: 16, mzxid: 12, mtime: 15, dataLength: 13 });
  tree.expectStat('/payout', { cversion: 0, pzxid: 13, numChildren: 0 });
  tree.expectStat('/payout', { aversion: 17 });
});

unit(
  { gap: '01.1', name: 'cversion counts both creates and deletes of children', invariant: INDEPENDENT_FIELDS },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.restore('/payout', { cversion: 5 });
    tree.expectStat('/payout', { cversion: 10, numChildren: 0 });
    tree.restore('/payout/a');
    tree.restore('/payout/b');
    tree.expectStat('/payout', { cversion: 8, numChildren: 2 });
  },
);

unit({ gap: '01.1', name: 'an ephemeral node reports its owner', invariant: INDEPENDENT_FIELDS }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.restore('/leader', { ephemeralOwner: ALICE });
  tree.expectStat('/leader', { ephemeralOwner: ALICE });
});

// ------------------------------------------------------------------------------------------ 01.2 creating a node

unit(
  { gap: '01.2', name: 'a new node takes its Stat from the transaction', invariant: INDEPENDENT_FIELDS },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/payout', { at: 7, data: 'batch=100' });
    tree.expectPaths('/payout');
    tree.expectStat('/payout', { czxid: 7, mzxid: 7, pzxid: 7, ctime: 7000, mtime: 7000, dataLength: 9 });
    tree.expectStat('/payout', { version: 0, cversion: 0, aversion: 0, numChildren: 0 });
  },
);

unit({ gap: '01.2', name: "a create updates the parent's cversion and pzxid", invariant: PARENT_UPDATE }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/a', { parentCVersion: 1 });
  tree.create('/payout/b', { parentCVersion: 2 });
  tree.expectStat('/payout', { numChildren: 2, cversion: 2, pzxid: 3 });
  tree.expectStat('/payout', { czxid: 1, mzxid: 1, ctime: 1000, mtime: 1000, version: 0, aversion: 0 });
  tree.expectStat('/', { numChildren: 2, cversion: 0, pzxid: 1 });
});

unit(
  { gap: '01.2', name: 'a replayed create does not change a parent that is newer', invariant: IDEMPOTENT_REPLAY },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.restore('/payout', { cversion: 5, pzxid: 9 });
    tree.create('/payout/a', { at: 6, parentCVersion: 3 });
    tree.expectStat('/payout', { cversion: 9, pzxid: 9 });
    tree.create('/payout/b', { at: 8, parentCVersion: 5 });
    tree.expectStat('/payout', { cversion: 8, pzxid: 9 });
  },
);

unit(
  {
    gap: '01.2',
    name: 'a create of an existing node keeps its data, but updates its ACL and its parent',
    invariant: IDEMPOTENT_REPLAY,
  },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.restore('/payout', { cversion: 1, pzxid: 2 });
    const node = tree.restore('/payout/a', { czxid: 6, version: 3 }, 'old');
    tree.expectError(
      () => tree.create('/payout/a', { at: 6, parentCVersion: 2, data: 'new', acl: READ_ACL_UNSAFE as never }),
      ErrorCode.NodeExists,
    );
    tree.expectStat('/payout', { cversion: 3, pzxid: 6 });
    tree.expectStat('/payout/a', { version: 3, dataLength: 3 });
    attempt.equal(tree.tree.acl(node), READ_ACL_UNSAFE as never, 'the ACL of /payout/a');
  },
);

// ------------------------------------------------------------------------------------------ 01.3 updating a node

unit({ gap: '01.3', name: 'setData updates version, mzxid and mtime', invariant: INDEPENDENT_FIELDS }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/config', { data: 'batch=100' });
  tree.setData('/payout/config', 'batch=1000', 1);
  tree.expectStat('/payout/config', { version: 1, mzxid: 3, mtime: 3000, dataLength: 10 });
  tree.expectStat('/payout/config', { czxid: 2, ctime: 2000, pzxid: 2, aversion: 0, cversion: 0 });
  tree.expectStat('/payout', { mzxid: 1, pzxid: 2, version: 0, cversion: 1 });
});

unit(
  { gap: '01.3', name: 'setAcl replaces the ACL and updates only aversion', invariant: INDEPENDENT_FIELDS },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/payout');
    const node = tree.setAcl('/payout', READ_ACL_UNSAFE as never, 1);
    tree.expectStat('/payout', { aversion: 1, version: 0, mzxid: 1, mtime: 1000, pzxid: 1 });
    attempt.equal(tree.tree.acl(node), READ_ACL_UNSAFE as never, 'the ACL of /payout');
  },
);

// ------------------------------------------------------------------------------------------ 01.4 deleting a node

unit({ gap: '01.4', name: "a delete is reflected in the parent's Stat", invariant: PARENT_UPDATE }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/a', { parentCVersion: 1 });
  tree.create('/payout/b', { parentCVersion: 2 });
  tree.delete('/payout/a');
  tree.expectPaths('/payout', '/payout/b');
  tree.expectStat('/payout', { numChildren: 1, cversion: 3, pzxid: 4 });
  tree.expectStat('/payout', { mzxid: 1, mtime: 1000, version: 0, aversion: 0 });
});

// ---------------------------------------------------------------------------------------- 01.5 closing a session

unit(
  { gap: '01.5', name: "killSession deletes the session's nodes and no others", invariant: EPHEMERAL_LIFETIME },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/w1', { owner: ALICE });
    tree.create('/w2', { owner: BOB, parentCVersion: 2 });
    tree.create('/w3', { owner: ALICE, parentCVersion: 3 });
    attempt.equal(tree.killSession(ALICE, ['/w1', '/w3']), []);
    tree.expectPaths('/w2');
    tree.expectStat('/', { pzxid: 4, numChildren: 2 });
    tree.expectStat('/w2', { ephemeralOwner: BOB });
  },
);

unit(
  { gap: '01.5', name: "a null path list deletes all of the session's nodes", invariant: EPHEMERAL_LIFETIME },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/w1', { owner: ALICE });
    tree.create('/w2', { owner: ALICE, parentCVersion: 2 });
    attempt.equal(tree.killSession(ALICE, null), []);
    tree.expectPaths();
  },
);

unit(
  {
    gap: '01.5',
    name: 'nodes that the transaction omits are also deleted, and returned',
    invariant: EPHEMERAL_LIFETIME,
  },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/w1', { owner: ALICE });
    tree.create('/w2', { owner: ALICE, parentCVersion: 2 });
    attempt.equal(tree.killSession(ALICE, ['/w2']), ['/w1']);
    tree.expectPaths();
  },
);

// ---------------------------------------------------------------------------------------------- simulated server

simulated(
  {
    gap: '01.1',
    name: 'clients see the correct Stat for every kind of node',
    invariant: INDEPENDENT_FIELDS,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = attempt.server({ config: { extendedTypesEnabled: true } });
    await zoo.settle(zoo.start());
    await randomOperations(attempt, 40);
  },
);

simulated(
  {
    gap: '01.4',
    name: 'every Stat is unchanged after a restart from a fuzzy snapshot',
    invariant: IDEMPOTENT_REPLAY,
    points: 3,
    seeds: 10,
  },
  (attempt) => expectSameTreeAfterRestart(attempt, busyWriters),
);

simulated(
  {
    gap: '01.5',
    name: 'every Stat is unchanged after a restart when sessions closed during the snapshot',
    invariant: IDEMPOTENT_REPLAY,
    points: 3,
    seeds: 10,
  },
  (attempt) => expectSameTreeAfterRestart(attempt, closingSessions),
);

const { negativeSession, legacyCreate, wrappedCreate, ttlDisabled, ...ORDINARY_SITUATIONS } = TREE_SITUATIONS;

compared(
  {
    gap: '01.5',
    name: 'random transactions on a tree that may be ahead of them',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  ORDINARY_COMPARISON,
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '01.1',
    name: 'cversion wraps around as a signed 32-bit integer',
    invariant: 'Every counter in a Stat fits the int that carries it on the wire.',
    points: 0,
    cornerCase: 'A JavaScript number keeps growing where a Java int turns negative. Append `| 0` to the result.',
  },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.restore('/busy', { cversion: 1_200_000_000 });
    tree.expectStat('/busy', { cversion: -1_894_967_296 });
  },
);

unit(
  {
    gap: '01.4',
    name: 'pzxid keeps all 64 bits of a zxid',
    invariant: PARENT_UPDATE,
    cornerCase: USE_BIGINTS,
  },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/payout');
    tree.create('/payout/a', { parentCVersion: 1 });
    const highZxid = zxid(2n ** 60n + 1n);
    attempt.record(`deleteNode('/payout/a') in transaction ${highZxid}`);
    tree.tree.deleteNode('/payout/a', highZxid);
    tree.expectStat('/payout', { pzxid: highZxid });
  },
);

compared(
  {
    gap: '01.5',
    name: 'random transactions with wrapped counters, old logs and unusual owners',
    invariant: MATCHES_CONTRACT,
    situations: [negativeSession, legacyCreate, wrappedCreate, ttlDisabled],
    cornerCase:
      "A parentCVersion of exactly -1 comes from an old log, and means the parent's cversion plus one. Other negative counters have wrapped around. A session ID can be negative too, so let `kind` decide whether a node is ephemeral.",
  },
  TREE_COMPARISON,
);
