import { expect, test } from 'vitest';
import { PayoutHarness } from '../../00-introduction/grade-harness.js';
import { SimulatedAttempt } from './simulated-attempt.js';

test("lab 0's diagram shows the expiration between the leader's crash and the next election", async () => {
  const attempt = new SimulatedAttempt(1, false);
  const { harness, leader } = await PayoutHarness.startThreeWorkers(attempt);
  harness.crash(leader);
  await harness.nextPayer();
  const { diagram } = attempt.trace();
  const index = diagram.findIndex(({ kind }) => kind === 'event');
  expect(diagram.filter(({ kind }) => kind === 'event')).toMatchObject([{ from: 'server' }]);
  expect(diagram[index + 1]?.text).toMatch(/^create \/payout\/leader/);
});
