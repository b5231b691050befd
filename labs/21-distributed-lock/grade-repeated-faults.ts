/** Repeats each fault more often than the searches can, and than any limit on retries is likely to allow. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { Contender } from './grade-contender.js';
import { runClients } from './grade-fake-cnxn.js';
import { childrenOf, FakeServer } from './grade-fake-server.js';
import { createLockSpec } from './grade-search.js';

const DIRECTORY = '/lock';
const REPEATS = 25;
/** Far more than the contender needs, even for all the repeats. */
const MAX_ROUND_TRIPS = 20 * REPEATS;

export async function checkRepeatedFaults(attempt: Attempt): Promise<void> {
  await checkVanishingDirectory(attempt);
  const server = new FakeServer();
  server.create('', DIRECTORY, CreateMode.container);
  const blocker = server.create('other', `${DIRECTORY}/lock-`, CreateMode.ephemeralSequential) as string;
  attempt.record(`another program holds ${DIRECTORY}`);
  const contender = startContender(attempt, server);
  await loseConnections(attempt, contender);
  for (let repeat = 0; repeat < REPEATS && contender.path !== null; repeat++) {
    attempt.record('an operator deletes the node of w1');
    server.delete(contender.path);
    await runUntilIdle(contender);
  }
  attempt.record('the other program releases the lock');
  server.delete(blocker);
  await loseConnections(attempt, contender);
  attempt.equal(contender.state, 'holding', 'the state of w1');
  contender.release();
  await loseConnections(attempt, contender);
  attempt.equal(contender.state, 'done', 'the state of w1');
}

async function checkVanishingDirectory(attempt: Attempt): Promise<void> {
  const server = new FakeServer();
  const contender = startContender(attempt, server);
  let deletions = 0;
  await runUntilIdle(contender, () => {
    const isEmpty = server.tree.has(DIRECTORY) && childrenOf(server.tree, DIRECTORY).length === 0;
    if (!isEmpty || deletions++ >= REPEATS) return;
    attempt.record(`the server deletes the empty container ${DIRECTORY}`);
    server.delete(DIRECTORY);
  });
  attempt.equal(contender.state, 'holding', 'the state of w1');
}

function startContender(attempt: Attempt, server: FakeServer): Contender {
  const contender = new Contender(attempt, server, createLockSpec({ kind: 'mutex', directory: DIRECTORY }), 'w1');
  contender.acquire();
  return contender;
}

async function loseConnections(attempt: Attempt, contender: Contender): Promise<void> {
  const { cnxn } = contender;
  attempt.record(`w1 loses its connection and its requests ${REPEATS} times in a row`);
  for (let repeat = 0; repeat < REPEATS; repeat++) {
    await run(contender);
    cnxn.disconnect();
    await run(contender);
    cnxn.reconnect();
  }
  await runUntilIdle(contender);
}

async function runUntilIdle(contender: Contender, afterRoundTrip = (): void => {}): Promise<void> {
  await run(contender);
  for (let trip = 0; trip < MAX_ROUND_TRIPS && !contender.isIdle; trip++) {
    contender.answerRequests();
    afterRoundTrip();
    await run(contender);
  }
}

async function run(contender: Contender): Promise<void> {
  contender.cnxn.fireTimers(Number.POSITIVE_INFINITY);
  await runClients([contender.cnxn]);
  contender.check();
}
