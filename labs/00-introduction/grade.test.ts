/**
 * The checks for lab 0, in the order of the lab's text. Each unit check depends only on its own gap and earlier ones.
 */
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { simulated, unit } from '../runner/checks/checks.js';
import { PayoutHarness } from './grade-harness.js';

const AT_MOST_ONE_LEADER = 'At most one worker is the leader.';
const PAYMENTS_CONTINUE = 'As long as one worker is up, payments are made.';
const MUTUAL_EXCLUSION = 'Two workers never pay at the same time, even after a crash or a partition.';

/** Many round trips, but short enough that a worker that never stops sending requests is reported quickly. */
const QUIET_MS = 50;
const HANDOFF_MS = 200;
const RECONNECT_MS = 5000;

/** Turns the expected error into text that a check can compare. */
const outcomeOf = (call: Promise<boolean>, code: ErrorCode): Promise<boolean | string> =>
  call.catch((error: unknown) => {
    if (!hasErrorCode(error, code)) throw error;
    return `it throws ${errorCodeName(code)}`;
  });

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
    attempt.record('w1 restarts with a new session, and the znode of its old session still exists');
    attempt.equal(await harness.settle(harness.worker('w1', 'w2').tryToLead()), false);
  },
);

unit(
  { gap: '00.1', name: 'the leader znode is deleted when its session ends', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w2']);
    await harness.settle(harness.worker('w2').tryToLead());
    attempt.equal(harness.leaderName(), 'w2', 'the data of /payout/leader');
    await harness.closeSession('w2');
    attempt.equal(harness.leaderName() !== null, false, 'whether /payout/leader exists');
  },
);

unit(
  { gap: '00.1', name: 'an error other than NodeExists is rethrown', invariant: PAYMENTS_CONTINUE },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    const worker = harness.worker('w1');
    await harness.makeReadOnly('/payout');
    attempt.equal(await harness.settle(outcomeOf(worker.tryToLead(), ErrorCode.NoAuth)), 'it throws NoAuth');
    await harness.deleteNode('/payout');
    attempt.equal(await harness.settle(outcomeOf(worker.tryToLead(), ErrorCode.NoNode)), 'it throws NoNode');
    await harness.closeSession('w1');
    const outcome = await harness.settle(outcomeOf(worker.tryToLead(), ErrorCode.SessionExpired));
    attempt.equal(outcome, 'it throws SessionExpired');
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
    await harness.countRequests(QUIET_MS);
    for (const durationMs of [QUIET_MS, 100 * QUIET_MS])
      attempt.equal(await harness.countRequests(durationMs), 0, 'the number of requests that w2 sends while it waits');
    attempt.equal(isWaiting, true, 'whether w2 is still waiting');
    await harness.deleteNode('/payout/leader');
    await harness.settle(leadership);
    attempt.equal(harness.leaderName(), 'w2', 'the data of /payout/leader');
  },
);

// -------------------------------------------------------------------------------- 00.3 stop paying when in doubt

unit(
  { gap: '00.3', name: 'the leader stops paying when its znode is deleted', invariant: MUTUAL_EXCLUSION },
  async (attempt) => {
    const harness = await PayoutHarness.create(attempt, ['w1']);
    harness.runAll();
    await harness.nextPayer();
    attempt.equal((await harness.countPaymentsAfterQuiesce()) > 0, true, 'whether w1 keeps paying while it leads');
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

simulated(
  { gap: '00.1', name: 'a connection loss during the attempt is rethrown', invariant: PAYMENTS_CONTINUE, seeds: 1 },
  async (attempt) => {
    const harness = await PayoutHarness.simulate(attempt, ['w1']);
    const outcome = outcomeOf(harness.worker('w1').tryToLead(), ErrorCode.ConnectionLoss);
    harness.breakConnection('w1');
    attempt.equal(await harness.settle(outcome), 'it throws ConnectionLoss', 'the result of tryToLead()');
  },
);

simulated(
  { gap: '00.2', name: 'a worker stops waiting only when it is the leader', invariant: AT_MOST_ONE_LEADER, seeds: 2 },
  async (attempt) => {
    const names = ['w1', 'w2', 'w3', 'w4', 'w5', 'w6', 'w7', 'w8'];
    const harness = await PayoutHarness.simulate(attempt, names);
    for (const name of names) harness.startWaiting(name);
    await harness.quiesce();
    // These two workers are not the leader, and now they never will be.
    const [closed, expired, ...waiters] = names.filter((name) => name !== harness.leaderName());
    await harness.closeSession(closed as string);
    await harness.expireSession(expired as string);
    for (let term = 0; term <= waiters.length; term++) {
      await harness.quiesce(HANDOFF_MS);
      const leader = harness.leaderName();
      const expected = leader === null ? [] : [leader];
      const resolved = harness.leaders.splice(0);
      const hasRival = leader !== null && resolved.some((name) => name !== leader);
      attempt
        .safety(hasRival ? 'mutual-exclusion' : undefined)
        .equal(resolved, expected, 'the workers whose waitForLeadership() has resolved');
      if (leader === null) return attempt.fail('one worker', 'none', 'the leader');
      attempt.equal(await harness.countRequests(QUIET_MS), 0, 'the number of requests that the waiting workers send');
      await harness.closeSession(leader);
    }
  },
);

simulated(
  { gap: '00.3', name: 'a leader stops paying as soon as its session ends', invariant: MUTUAL_EXCLUSION, seeds: 1 },
  async (attempt) => {
    const harness = await PayoutHarness.simulate(attempt, ['w1']);
    const payments = await harness.payUntilExpired('w1');
    attempt.safety(payments > 1 ? 'mutual-exclusion' : undefined).equal(payments, 1, 'the number of payments by w1');
  },
);

simulated(
  { gap: '00.2', name: 'a worker never waits for its own znode', invariant: PAYMENTS_CONTINUE, seeds: 2 },
  async (attempt) => {
    const harness = await PayoutHarness.simulate(attempt, ['w1']);
    let isWaiting = true;
    harness
      .worker('w1')
      .waitForLeadership()
      .catch(() => {})
      .finally(() => {
        isWaiting = false;
      });
    await harness.loseCreateReply('w1');
    await harness.quiesce(RECONNECT_MS);
    attempt.equal(isWaiting, false, 'whether w1 is still waiting, although no other worker is the leader');
  },
);
