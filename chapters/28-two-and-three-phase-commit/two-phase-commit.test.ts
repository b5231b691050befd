import { expect, test } from 'vitest';
import { Participant } from '#28-two-and-three-phase-commit/participant.js';
import {
  COORDINATOR,
  CommitCluster,
  PARTICIPANTS,
  type Protocol,
} from '#28-two-and-three-phase-commit/simulation/commit-cluster.js';
import { CommitFaultRun } from '#28-two-and-three-phase-commit/simulation/commit-fault-run.js';

test('two-phase commit stays atomic under crashes and partitions', async () => {
  let committed = 0;
  for (let seed = 0; seed < 60; seed++) {
    const night = new CommitFaultRun(seed);
    expect(await night.run(), `seed ${seed}`).toBeNull();
    committed += night.cluster.appliedBy('ledger').length;
  }
  // Confirm that enough transactions committed for the check to be meaningful.
  expect(committed).toBeGreaterThan(100);
});

test('the fault run detects a participant that skips recovery', async () => {
  const { recover } = Participant.prototype;
  Participant.prototype.recover = () => {};
  try {
    const breaches: unknown[] = [];
    for (let seed = 0; seed < 20; seed++) breaches.push(await new CommitFaultRun(seed).run());
    expect(breaches.filter((breach) => breach !== null).length).toBeGreaterThan(0);
  } finally {
    Participant.prototype.recover = recover;
  }
});

test.each<Protocol>(['two phases', 'three phases'])(
  'in %s, a single no vote aborts the transaction',
  async (protocol) => {
    const trial = new CommitCluster(protocol, { canCommit: (name) => name !== 'bank2' });
    await trial.begin();
    await trial.nodes.simulation.runFor(5000);
    expect(trial.outcomes()).toEqual(['abort', 'abort', 'abort']);
  },
);

test('three-phase commit terminates wherever the coordinator crashes', async () => {
  const whole = new CommitCluster('three phases');
  await whole.begin();
  await whole.nodes.simulation.runFor(5000);
  const actions = whole.nodes.actionsOf(COORDINATOR);
  for (let count = 1; count <= actions.length; count++) {
    const trial = new CommitCluster('three phases');
    trial.nodes.crashAfter(COORDINATOR, count);
    await trial.begin();
    await trial.nodes.simulation.runFor(20_000);
    const decisions = new Set(trial.outcomes().filter((outcome) => outcome !== 'nothing'));
    expect(decisions.size, `after it ${actions[count - 1]}`).toBeLessThanOrEqual(1);
    expect([...decisions]).not.toContain('waits');
    expect(PARTICIPANTS.every((name) => trial.nodes.isRunning(name))).toBe(true);
  }
});
