/** The checks of lab 13, in the order of the text. Each unit check needs only gaps up to its own. */
import * as learners from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { TREE_GAME } from './grade-calls.js';
import { followsTheTree } from './grade-clients.js';
import { PaperServer } from './grade-paper-server.js';

const ONCE = 'Each change is told once, and whoever applies the changes has what the cache has.';
const EQUAL = 'When nothing is left to be read, the copy is what the server has.';
const AFTER_A_BREAK = 'What happens while nobody tells is found when there is a connection again.';
const AS_PROMISED = 'Each method does what the comment above it says.';

const serverOf = (attempt: Attempt): PaperServer => new PaperServer(attempt, learners);

// ----------------------------------------------------------------------------------- 13.1 what is there now

unit({ gap: '13.1', name: 'a new node is added, with its parent there', invariant: ONCE }, (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout', '7');
  server.create('/payout/w1');
  server.put('/payout/w1');
  server.expectTold();
  server.put('/payout');
  server.put('/payout/w1');
  server.expectTold('added /payout', 'added /payout/w1');
  server.expectCopy('/payout/w1=', '/payout=7');
});

unit({ gap: '13.1', name: 'other data are a change, the same are none', invariant: ONCE }, (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout', '7');
  server.put('/payout');
  server.put('/payout');
  server.expectTold('added /payout');
  server.set('/payout', '8');
  server.put('/payout');
  server.expectTold('changed /payout');
  server.expectCopy('/payout=8');
});

// ------------------------------------------------------------------------------------------ 13.2 what is gone

unit({ gap: '13.2', name: 'what lies below a node goes before it', invariant: ONCE }, (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17']) {
    server.create(path);
    server.put(path);
  }
  server.takeTold();
  server.tree.remove('/payout/w2');
  server.expectTold();
  server.tree.remove('/payout/w1');
  server.expectTold('removed /payout/w1/order-17', 'removed /payout/w1');
  server.expectCopy('/payout=');
});

// ------------------------------------------------------------------------------------- 13.3 what an event means

unit({ gap: '13.3', name: 'something is to be read after an event', invariant: EQUAL }, (attempt) => {
  const server = serverOf(attempt);
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
  server.connect();
  attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  const another = serverOf(attempt);
  another.isConnected = true;
  another.create('/payout');
  attempt.equal(another.tree.hasDirtyPaths, true, 'hasDirtyPaths');
});

unit({ gap: '13.3', name: 'what was deleted is gone at once', invariant: EQUAL }, (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout');
  server.put('/payout');
  server.isConnected = true;
  server.delete('/payout');
  server.expectTold('added /payout', 'removed /payout');
});

// -------------------------------------------------------------------------------------------- 13.4 catching up

unit({ gap: '13.4', name: 'all that is there is found from the root', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w1/order-17', '/payout/w2']) server.create(path);
  server.connect();
  await server.tree.refresh();
  server.expectCopy('/payout/w1/order-17=', '/payout/w1=', '/payout/w2=', '/payout=');
  attempt.equal(server.tree.hasDirtyPaths, false, 'hasDirtyPaths');
});

unit({ gap: '13.4', name: 'parents are asked for first', invariant: ONCE }, async (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout');
  server.put('/payout');
  server.create('/payout/w1');
  server.isConnected = true;
  server.set('/payout/w1', '17');
  server.set('/payout', '8');
  await server.tree.refresh();
  attempt.equal(server.asked.slice(0, 2), ['/payout', '/payout/w1'], 'what was asked for first');
});

unit({ gap: '13.4', name: 'after a break no node is read twice', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w2']) server.create(path);
  server.connect();
  await server.tree.refresh();
  server.asked.length = 0;
  server.connect();
  await server.tree.refresh();
  const twice = server.asked.filter((path, index) => server.asked.indexOf(path) !== index);
  attempt.equal(twice, [], 'what was asked for twice');
});

unit({ gap: '13.4', name: 'other data are no reason to list the children', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  server.create('/payout');
  server.create('/payout/w1');
  server.connect();
  await server.tree.refresh();
  server.listed.length = 0;
  server.set('/payout', '8');
  await server.tree.refresh();
  server.expectCopy('/payout/w1=', '/payout=8');
  attempt.equal(server.listed, [], 'whose children were asked for');
});

unit({ gap: '13.4', name: 'no read waits for the answer to another', invariant: EQUAL }, async (attempt) => {
  const server = serverOf(attempt);
  for (const path of ['/payout', '/payout/w1', '/payout/w2', '/payout/w3']) server.create(path);
  server.connect();
  await server.tree.refresh();
  attempt.equal(server.mostUnderWay, 3, 'how many reads were under way at once');
});

unit(
  { gap: '13.4', name: 'no answer is not the answer "there is none"', invariant: AFTER_A_BREAK },
  async (attempt) => {
    const server = serverOf(attempt);
    server.create('/payout');
    server.connect();
    await server.tree.refresh();
    server.set('/payout', '8');
    server.disconnect();
    await server.tree.refresh();
    server.expectCopy('/payout=');
    attempt.equal(server.tree.hasDirtyPaths, true, 'hasDirtyPaths');
  },
);

// ------------------------------------------------------------------------------------------ a server, simulated

simulated(
  { gap: '13.4', name: 'a cache follows quick changes', invariant: EQUAL, points: 3, seeds: 10 },
  async (attempt) => followsTheTree(attempt, { breakChance: 0, withNewBranches: false }),
);

simulated(
  { gap: '13.3', name: 'a cache finds what happened without it', invariant: AFTER_A_BREAK, points: 5, seeds: 15 },
  async (attempt) => followsTheTree(attempt, { breakChance: 0.3, withNewBranches: false }),
);

simulated(
  { gap: '13.1', name: 'whole branches are made anew', invariant: ONCE, points: 5, seeds: 20 },
  async (attempt) => followsTheTree(attempt, { breakChance: 0.15, withNewBranches: true }),
);

compared({ gap: '13.4', name: 'whatever happens, in whatever order', invariant: AS_PROMISED, points: 3 }, TREE_GAME);
