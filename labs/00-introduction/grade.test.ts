/**
 * The checks for lab 0, in the order of the lab's text. Each unit check depends only on its own gap and earlier ones.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { simulated, unit } from '../runner/checks/checks.node.js';
import { PayoutHarness } from './grade-harness.js';

const AT_MOST_ONE_LEADER = 'At most one worker is the leader.';
const PAYMENTS_CONTINUE = 'As long as one worker is up, payments are made.';
const MUTUAL_EXCLUSION = 'Two workers never pay at the same time, even after a crash or a partition.';

// ---------------------------------------------------------------------------------------- 00.1 become the leader

unit(
  { gap: '00.1', name: 'the first worker to try becomes the leader', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    attempt.equal(await harness.settle(harness.worker('w1').tryToLead()), true);
    attempt.equal(harness.leaderName(), 'w1', 'the data of /payout/leader');
  },
);

unit(
  { gap: '00.1', name: 'a second worker does not become the leader', invariant: AT_MOST_ONE_LEADER },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1', 'w2']);
    await harness.settle(harness.worker('w1').tryToLead());
    attempt.equal(await harness.settle(harness.worker('w2').tryToLead()), false);
  },
);

unit(
  { gap: '00.1', name: 'the leader znode is deleted when its session ends', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    await harness.settle(harness.worker('w1').tryToLead());
    await harness.closeSession('w1');
    attempt.equal(harness.leaderName() !== null, false, 'whether /payout/leader exists');
  },
);

unit(
  { gap: '00.1', name: 'an error other than NodeExists is rethrown', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    await harness.deleteNode('/payout');
    const outcome = await harness.settle(
      harness
        .worker('w1')
        .tryToLead()
        .catch((error: unknown) => {
          if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
          return 'it throws NoNode';
        }),
    );
    attempt.equal(outcome, 'it throws NoNode');
  },
);

// -------------------------------------------------------------------------------------- 00.2 wait for leadership

unit(
  { gap: '00.2', name: 'a waiting worker takes over when the leader znode is deleted', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1', 'w2']);
    await harness.settle(harness.worker('w1').waitForLeadership());
    let isWaiting = true;
    const leadership = harness
      .worker('w2')
      .waitForLeadership()
      .finally(() => {
        isWaiting = false;
      });
    leadership.catch(() => {});
    await harness.quiesce();
    attempt.equal(isWaiting, true, 'whether w2 is still waiting');
    await harness.deleteNode('/payout/leader');
    await harness.settle(leadership);
  },
);

// -------------------------------------------------------------------------------- 00.3 stop paying when in doubt

unit(
  { gap: '00.3', name: 'the leader stops paying when its znode is deleted', invariant: MUTUAL_EXCLUSION },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    harness.runAll();
    await harness.nextPayer();
    await harness.deleteNode('/payout/leader');
    attempt.equal(await harness.countPaymentsAfterQuiesce(), 0, 'the number of payments by w1 in the next second');
  },
);

// --------------------------------------------------------------------------------------------- simulated checks

simulated(
  {
    gap: '00.1',
    name: 'when three workers start at once, only one pays',
    invariant: MUTUAL_EXCLUSION,
    points: 3,
    seeds: 10,
  },
  async (attempt) => {
    const { harness } = await PayoutHarness.startThreeWorkers(attempt);
    await harness.quiesce();
  },
);

simulated(
  {
    gap: '00.2',
    name: 'failover works when two leaders crash in a row',
    invariant: PAYMENTS_CONTINUE,
    points: 3,
    seeds: 5,
  },
  async (attempt) => {
    const { harness, leader } = await PayoutHarness.startThreeWorkers(attempt);
    harness.crash(leader);
    const next = await harness.nextPayer();
    await harness.quiesce();
    harness.crash(next);
    await harness.nextPayer();
  },
);

simulated(
  {
    gap: '00.3',
    name: 'a partitioned leader stops paying before another takes over',
    invariant: MUTUAL_EXCLUSION,
    points: 4,
    seeds: 5,
  },
  async (attempt) => {
    const { harness, leader } = await PayoutHarness.startThreeWorkers(attempt);
    harness.partition(leader);
    await harness.nextPayer();
    await harness.quiesce();
  },
);
