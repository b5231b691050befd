import { expect, test, vi } from 'vitest';
import { SessionRoutes } from '#19-observer/extensions/session-routes.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { basePlanOf, createSweepPlans } from '#simulator/cluster/ensemble/sweep.js';
import { SWEEP_SCHEDULES } from '#simulator/cluster/ensemble/sweep-schedules.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const RUNS_IN_CI = 100;

/** What a server logs within the window. A change to the servers can shift that moment. */
const SUBJECTS = {
  DIFF: /follower 1: sending [1-9]\d* transactions/,
  TRUNC: /follower 1: sending TRUNC/,
  SNAP: /follower 1: sending a snapshot/,
  'rival prospective leaders': /stopped following: server 1 closed/,
  'a prospective leader that a later epoch has overtaken': /has already accepted epoch 3/,
  'a deposed leader with clients': /follower 3: sending TRUNC/,
  'an idle deposed leader, to which a follower returns': /server 1 has accepted epoch 2/,
  'a pending reconfig': /activated a new configuration, with server 3/,
  'a discarded reconfig, and a SNAP': /follower 3: sending a snapshot/,
  'a discarded reconfig, and a DIFF in several parts': /follower 3: sending [1-9]\d* transactions/,
  'a follower that connects just before two reconfigs': /synchronizing follower 1/,
  "the leader's removal": /as the leader, in epoch 2/,
  'the promotion of an observer that the new quorum needs': /no write can commit.*as follower/s,
  "the leader's new port": /activated a new configuration, with server 1/,
};

const SESSION_MOVE = SWEEP_SCHEDULES.find(({ name }) => name.startsWith('a session')) ?? expect.unreachable();

test('the session that moves leaves a late write behind', async () => {
  using check = vi.spyOn(SessionRoutes.prototype, 'check');
  await runEnsemblePlan(basePlanOf(SESSION_MOVE));
  expect(check.mock.results.map(({ value }) => value)).not.toEqual(check.mock.calls.map(([packet]) => packet));
});

const LOGGED = SWEEP_SCHEDULES.filter((schedule) => schedule !== SESSION_MOVE);

test.each(LOGGED)('the window of $name contains its subject', async (schedule) => {
  const [startMs, endMs] = schedule.windowMs;
  const { zoo } = await runEnsemblePlan(basePlanOf(schedule));
  const entries = zoo.members.flatMap(({ machine }) => machine.logEntries);
  const messages = entries.filter(({ atMs }) => atMs >= startMs && atMs < endMs).map(({ message }) => message);
  expect(messages.join('\n')).toMatch(SUBJECTS[schedule.name as keyof typeof SUBJECTS] ?? expect.unreachable());
});

test('every invariant holds with a fault at any I/O step', async () => {
  const plans = (await createSweepPlans()).slice(0, isExhaustive ? undefined : RUNS_IN_CI);
  for (const [index, plan] of plans.entries()) {
    const { violation, faults } = await runEnsemblePlan(plan);
    const command = `npm run sim -- --sweep --seed ${index + 1}`;
    expect(violation, command).toBeNull();
    expect(faults.triggeredCount, command).toBeGreaterThanOrEqual(plan.faults.at(-1)?.trigger ? 1 : 0);
  }
});
