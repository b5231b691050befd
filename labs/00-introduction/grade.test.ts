/** The checks of lab 0, in the order of the text. Each unit check needs only gaps up to its own. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { simulated, unit } from '../runner/checks/checks.node.js';
import { PayoutNight } from './grade-night.js';

const ONE_LEADS = 'At most one worker is the leader.';
const SOMEBODY_PAYS = 'As long as one worker is up, somebody pays.';
const ONE_PAYS = 'No two workers pay at the same time, whatever happens to them.';

// ------------------------------------------------------------------------------------- 00.1 who is first leads

unit({ gap: '00.1', name: 'the first one leads', invariant: SOMEBODY_PAYS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1']);
  attempt.equal(await night.settle(night.worker('w1').tryToLead()), true);
  attempt.equal(night.nameOfLeader(), 'w1', 'the name in /payout/leader');
});

unit({ gap: '00.1', name: 'the second one does not', invariant: ONE_LEADS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1', 'w2']);
  await night.settle(night.worker('w1').tryToLead());
  attempt.equal(await night.settle(night.worker('w2').tryToLead()), false);
});

unit({ gap: '00.1', name: 'no node stays when its worker is gone', invariant: SOMEBODY_PAYS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1']);
  await night.settle(night.worker('w1').tryToLead());
  await night.ends('w1');
  attempt.equal(night.nameOfLeader() !== null, false, 'whether /payout/leader is there');
});

unit({ gap: '00.1', name: 'any other error is thrown again', invariant: SOMEBODY_PAYS }, async (attempt) => {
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

// ----------------------------------------------------------------------------------------- 00.2 the others wait

unit({ gap: '00.2', name: 'the next one leads when the first is gone', invariant: SOMEBODY_PAYS }, async (attempt) => {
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
  attempt.equal(isWaiting, true, 'whether w2 waits');
  await night.deleteNode('/payout/leader');
  await night.settle(turn);
});

// ------------------------------------------------------------------------------------ 00.3 who is not sure stops

unit({ gap: '00.3', name: 'the leader pays until its node is gone', invariant: ONE_PAYS }, async (attempt) => {
  const night = await PayoutNight.begin(attempt, ['w1']);
  night.runAll();
  await night.nextPayer();
  await night.deleteNode('/payout/leader');
  attempt.equal(await night.paymentsAtRest(), 0, 'how often w1 pays in the next second');
});

// ------------------------------------------------------------------------------------------- a server, simulated

simulated(
  { gap: '00.1', name: 'three come at the same moment, and one pays', invariant: ONE_PAYS, points: 3, seeds: 10 },
  async (attempt) => {
    const { night } = await PayoutNight.ofThree(attempt);
    await night.rest();
  },
);

simulated(
  { gap: '00.2', name: 'the leader dies, and then the next one', invariant: SOMEBODY_PAYS, points: 3, seeds: 5 },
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
  { gap: '00.3', name: 'the leader is cut off, and stops in time', invariant: ONE_PAYS, points: 4, seeds: 5 },
  async (attempt) => {
    const { night, leader } = await PayoutNight.ofThree(attempt);
    night.isCutOff(leader);
    await night.nextPayer();
    await night.rest();
  },
);
