import { expect, test } from 'vitest';
import { COORDINATOR, CommitCluster, PARTICIPANTS } from '#simulator/cluster/protocols/commit-cluster.js';

const PREPARE = { kind: 'prepare', transaction: 'batch=7', members: [COORDINATOR, ...PARTICIPANTS] } as const;
const ASK = { kind: 'ask', transaction: 'batch=7' } as const;

/** Delivers messages from `w1` and `bank1` to `ledger` in one turn, and returns what it does. */
async function actionsAfter(...messages: readonly (typeof PREPARE | typeof ASK)[]): Promise<readonly string[]> {
  const { nodes } = new CommitCluster('two phases');
  await nodes.start();
  for (const message of messages) nodes.node('ledger')?.receive(message === ASK ? 'bank1' : COORDINATOR, message);
  await nodes.simulation.runFor(100);
  return nodes.actionsOf('ledger');
}

test('an ASK that arrives while a yes vote is being persisted does not abort the transaction', async () => {
  expect(await actionsAfter(PREPARE, ASK)).toEqual(['logs promise', 'sends YES to w1']);
});

test('a PREPARE that arrives while an abort is being persisted gets a no vote', async () => {
  const sent = (await actionsAfter(ASK, PREPARE)).filter((action) => action.startsWith('sends'));
  expect(sent).toEqual(['sends ABORT to bank1', 'sends NO to w1']);
});

test('a held message is delivered once the vote is durable', async () => {
  expect(await actionsAfter(PREPARE, PREPARE)).toEqual(['logs promise', 'sends YES to w1', 'sends YES to w1']);
});
