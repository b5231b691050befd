/**
 * The checks for lab 0, in the order of the lab's text. Each unit check depends only on its own gap and earlier ones.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { simulated, unit } from '../runner/checks/checks.node.js';
import { PayoutNight } from './grade-night.js';

const ONE_LEADS = 'At most one worker is the leader.';
const SOMEBODY_PAYS = 'As long as one worker is up, payments are made.';
const ONE_PAYS = 'Two workers never pay at the same time, even after a crash or a partition.';

// ---------------------------------------------------------------------------------------- 00.1 become the leader

unit({ gap: '00.1', name: 'the first worker to try becomes the leader', invariant: SOMEBODY_PAYS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1']);
  attempt.equal(await night.settle(night.worker('w1').tryToLead()), true);
  attempt.equal(night.nameOfLeader(), 'w1', 'the data of /payout/leader');
});

unit({ gap: '00.1', name: 'a second worker does not become the leader', invariant: ONE_LEADS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1', 'w2']);
  await night.settle(night.worker('w1').tryToLead());
  attempt.equal(await night.settle(night.worker('w2').tryToLead()), false);
});

unit(
  { gap: '00.1', name: 'the leader znode is deleted when its session ends', invariant: SOMEBODY_PAYS },
  async (attempt) => {
    const night = await PayoutNight.begin(attempt, ['w1']);
    await night.settle(night.worker('w1').tryToLead());
    await night.ends('w1');
    attempt.equal(night.nameOfLeader() !== null, false, 'whether /payout/leader exists');
  },
);

unit({ gap: '00.1', name: 'an error other than NodeExists is rethrown', invariant: SOMEBODY_PAYS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1']);
  await night.deleteNode('/payout');
  const outcome = await night.settle(
    night
      .worker('w1')
      .tryToLead()
      .catch((error: unknown) => {
        if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
        return 'it throws NoNode';
      }),
  );
  attempt.equal(outcome, 'it throws NoNode');
});

// -------------------------------------------------------------------------------------- 00.2 wait for leadership

unit(
  { gap: '00.2', name: 'a waiting worker takes over when the leader znode is deleted', invariant: SOMEBODY_PAYS },
  async (attempt) => {
    const night = await PayoutNight.begin(attempt, ['w1', 'w2']);
    await night.settle(night.worker('w1').waitForLeadership());
    let isWaiting = true;
    const turn = night
      .worker('w2')
      .waitForLeadership()
      .finally(() => {
        isWaiting = false;
      });
    turn.catch(() => {});
    await night.rest();
    attempt.equal(isWaiting, true, 'whether w2 is still waiting');
    await night.deleteNode('/payout/leader');
    await night.settle(turn);
  },
);

// -------------------------------------------------------------------------------- 00.3 stop paying when in doubt

unit(
  { gap: '00.3', name: 'the leader stops paying when its znode is deleted', invariant: ONE_PAYS },
  async (attempt) => {
    const night = await PayoutNight.begin(attempt, ['w1']);
    night.runAll();
    await night.nextPayer();
    await night.deleteNode('/payout/leader');
    attempt.equal(await night.paymentsAtRest(), 0, 'the number of payments by w1 in the next second');
  },
);

// --------------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '00.1', name: 'when three workers start at once, only one pays', invariant: ONE_PAYS, points: 3, seeds: 10 },
  async (attempt) => {
    const { night } = await PayoutNight.ofThree(attempt);
    await night.rest();
  },
);

simulated(
  {
    gap: '00.2',
    name: 'failover works when two leaders crash in a row',
    invariant: SOMEBODY_PAYS,
    points: 3,
    seeds: 5,
  },
  async (attempt) => {
    const { night, leader } = await PayoutNight.ofThree(attempt);
    night.dies(leader);
    const next = await night.nextPayer();
    await night.rest();
    night.dies(next);
    await night.nextPayer();
  },
);

simulated(
  {
    gap: '00.3',
    name: 'a partitioned leader stops paying before another takes over',
    invariant: ONE_PAYS,
    points: 4,
    seeds: 5,
  },
  async (attempt) => {
    const { night, leader } = await PayoutNight.ofThree(attempt);
    night.isCutOff(leader);
    await night.nextPayer();
    await night.rest();
  },
);
