/** The checks of lab 01, in the order of the text. Each unit check needs only gaps up to its own. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { TREE_GAME } from './grade-calls.js';
import { randomOperations } from './grade-clients.js';
import { busyWriters, expectTheSameAfterRestart, sessionsThatEnd } from './grade-restarts.js';
import { ALICE, BOB, TreeUnderTest } from './grade-trees.js';

const EACH_ITS_OWN = 'Each number of a Stat tells the history of one thing, and changes with nothing else.';
const ONE_TRACE = "A create or delete leaves its trace in the parent's list of children, and nowhere else.";
const FORWARDS = 'What a replayed transaction does is there already or comes new; it turns nothing back.';
const WITH_ITS_SESSION = 'An ephemeral node goes with its session, whoever else goes meanwhile.';
const AS_PROMISED = 'Each method does what the comment above it says.';

// ---------------------------------------------------------------------------------- 01.1 what a client is told

unit({ gap: '01.1', name: 'a client is told the numbers of the node', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  const numbers = { czxid: 11, mzxid: 12, pzxid: 13, ctime: 14, mtime: 15, version: 16, aversion: 17 };
  tree.restore('/payout', numbers, 'batch=100 €');
  tree.expectStat('/payout', { ...numbers, dataLength: 13, numChildren: 0, cversion: 0, ephemeralOwner: 0n as never });
});

unit({ gap: '01.1', name: 'cversion counts children that came and that went', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.restore('/payout', { cversion: 5 });
  tree.expectStat('/payout', { cversion: 10, numChildren: 0 });
  tree.restore('/payout/a');
  tree.restore('/payout/b');
  tree.expectStat('/payout', { cversion: 8, numChildren: 2 });
  tree.restore('/busy', { cversion: 1_200_000_000 });
  tree.expectStat('/busy', { cversion: -1_894_967_296 });
});

unit({ gap: '01.1', name: 'an ephemeral node says whose it is', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.restore('/leader', { ephemeralOwner: ALICE });
  tree.expectStat('/leader', { ephemeralOwner: ALICE });
});

// ------------------------------------------------------------------------------------- 01.2 a node is created

unit({ gap: '01.2', name: 'a new node has the numbers of its transaction', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout', { at: 7, data: 'batch=100' });
  tree.expectPaths('/payout');
  tree.expectStat('/payout', { czxid: 7, mzxid: 7, pzxid: 7, ctime: 7000, mtime: 7000, dataLength: 9 });
  tree.expectStat('/payout', { version: 0, cversion: 0, aversion: 0, numChildren: 0 });
});

unit({ gap: '01.2', name: 'a create leaves its trace in the parent', invariant: ONE_TRACE }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/a', { parentCVersion: 1 });
  tree.create('/payout/b', { parentCVersion: 2 });
  tree.expectStat('/payout', { numChildren: 2, cversion: 2, pzxid: 3 });
  tree.expectStat('/payout', { czxid: 1, mzxid: 1, ctime: 1000, mtime: 1000, version: 0, aversion: 0 });
  tree.expectStat('/', { numChildren: 2, cversion: 0, pzxid: 1 });
});

unit({ gap: '01.2', name: 'a parent that is newer than the create stays as it is', invariant: FORWARDS }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.restore('/payout', { cversion: 5, pzxid: 9 });
  tree.create('/payout/a', { at: 6, parentCVersion: 3 });
  tree.expectStat('/payout', { cversion: 9, pzxid: 9 });
  tree.create('/payout/b', { at: 8, parentCVersion: 5 });
  tree.expectStat('/payout', { cversion: 8, pzxid: 9 });
});

unit(
  { gap: '01.2', name: 'a node that is there stays, and its parent gets its trace', invariant: FORWARDS },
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
    attempt.equal(tree.tree.acl(node), READ_ACL_UNSAFE as never, 'the list of rights of /payout/a');
  },
);

// ------------------------------------------------------------------------------------- 01.3 a node is changed

unit({ gap: '01.3', name: 'other data leave their mark in the node', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/config', { data: 'batch=100' });
  tree.setData('/payout/config', 'batch=1000', 1);
  tree.expectStat('/payout/config', { version: 1, mzxid: 3, mtime: 3000, dataLength: 10 });
  tree.expectStat('/payout/config', { czxid: 2, ctime: 2000, pzxid: 2, aversion: 0, cversion: 0 });
  tree.expectStat('/payout', { mzxid: 1, pzxid: 2, version: 0, cversion: 1 });
});

unit({ gap: '01.3', name: 'another list of rights has a version of its own', invariant: EACH_ITS_OWN }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  const node = tree.setAcl('/payout', READ_ACL_UNSAFE as never, 1);
  tree.expectStat('/payout', { aversion: 1, version: 0, mzxid: 1, mtime: 1000, pzxid: 1 });
  attempt.equal(tree.tree.acl(node), READ_ACL_UNSAFE as never, 'the list of rights of /payout');
});

// ------------------------------------------------------------------------------------- 01.4 a node is deleted

unit({ gap: '01.4', name: 'a delete leaves its trace in the parent', invariant: ONE_TRACE }, (attempt) => {
  const tree = new TreeUnderTest(attempt);
  tree.create('/payout');
  tree.create('/payout/a', { parentCVersion: 1 });
  tree.create('/payout/b', { parentCVersion: 2 });
  tree.delete('/payout/a');
  tree.expectPaths('/payout', '/payout/b');
  tree.expectStat('/payout', { numChildren: 1, cversion: 3, pzxid: 4 });
  tree.expectStat('/payout', { mzxid: 1, mtime: 1000, version: 0, aversion: 0 });
});

// ----------------------------------------------------------------------------------------- 01.5 a session ends

unit(
  { gap: '01.5', name: 'the nodes of a session go, those of others stay', invariant: WITH_ITS_SESSION },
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
  { gap: '01.5', name: 'all of them, when the transaction does not say which', invariant: WITH_ITS_SESSION },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/w1', { owner: ALICE });
    tree.create('/w2', { owner: ALICE, parentCVersion: 2 });
    attempt.equal(tree.killSession(ALICE, null), []);
    tree.expectPaths();
  },
);

unit(
  { gap: '01.5', name: 'what the transaction has forgotten goes as well, and is told', invariant: WITH_ITS_SESSION },
  (attempt) => {
    const tree = new TreeUnderTest(attempt);
    tree.create('/w1', { owner: ALICE });
    tree.create('/w2', { owner: ALICE, parentCVersion: 2 });
    attempt.equal(tree.killSession(ALICE, ['/w2']), ['/w1']);
    tree.expectPaths();
  },
);

// ------------------------------------------------------------------------------------------ a server, simulated

simulated(
  {
    gap: '01.1',
    name: 'clients are told exact numbers, whatever kind of node it is',
    invariant: EACH_ITS_OWN,
    points: 3,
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
    name: 'after a restart over a snapshot that was taken meanwhile, every number is what it was',
    invariant: FORWARDS,
    points: 3,
    seeds: 10,
  },
  (attempt) => expectTheSameAfterRestart(attempt, busyWriters),
);

simulated(
  {
    gap: '01.5',
    name: 'the same when sessions end while the snapshot is taken',
    invariant: FORWARDS,
    points: 3,
    seeds: 10,
  },
  (attempt) => expectTheSameAfterRestart(attempt, sessionsThatEnd),
);

compared(
  { gap: '01.5', name: 'whatever comes, to a tree that may be newer', invariant: AS_PROMISED, points: 2 },
  TREE_GAME,
);
