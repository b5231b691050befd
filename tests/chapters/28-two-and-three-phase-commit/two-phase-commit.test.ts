import { expect, test } from 'vitest';
import { Participant } from '#28-two-and-three-phase-commit/participant.js';
import {
  COORDINATOR,
  CommitCluster,
  PARTICIPANTS,
  type Protocol,
} from '#simulator/cluster/protocols/commit-cluster.js';
import { CommitFaultRun } from '#simulator/cluster/protocols/commit-fault-run.js';

test('two-phase commit stays atomic under crashes and partitions', async () => {
  let committed = 0;
  for (let seed = 0; seed < 60; seed++) {
    const faultRun = new CommitFaultRun(seed);
    expect(await faultRun.run(), `seed ${seed}`).toBeNull();
    committed += faultRun.cluster.appliedBy('ledger').length;
  }
  // Confirm that enough transactions committed for the check to be meaningful.
  expect(committed).toBeGreaterThan(100);
});

test('the fault run detects a participant that skips recovery', async () => {
  const { recover } = Participant.prototype;
  Participant.prototype.recover = () => {};
  try {
    const violations: unknown[] = [];
    for (let seed = 0; seed < 20; seed++) violations.push(await new CommitFaultRun(seed).run());
    expect(violations.filter((violation) => violation !== null).length).toBeGreaterThan(0);
  } finally {
    Participant.prototype.recover = recover;
  }
});

test.each<Protocol>(['two phases', 'three phases'])(
  'in %s, a single no vote aborts the transaction',
  async (protocol) => {
    const cluster = new CommitCluster(protocol, { canCommit: (name) => name !== 'bank2' });
    await cluster.begin();
    await cluster.nodes.simulation.runFor(5000);
    expect(cluster.outcomes()).toEqual(['abort', 'abort', 'abort']);
  },
);

test('three-phase commit terminates wherever the coordinator crashes', async () => {
  const faultFree = new CommitCluster('three phases');
  await faultFree.begin();
  await faultFree.nodes.simulation.runFor(5000);
  const actions = faultFree.nodes.actionsOf(COORDINATOR);
  for (let count = 1; count <= actions.length; count++) {
    const cluster = new CommitCluster('three phases');
    cluster.nodes.crashAfter(COORDINATOR, count);
    await cluster.begin();
    await cluster.nodes.simulation.runFor(20_000);
    const decisions = new Set(cluster.outcomes().filter((outcome) => outcome !== 'nothing'));
    expect(decisions.size, `after it ${actions[count - 1]}`).toBeLessThanOrEqual(1);
    expect([...decisions]).not.toContain('waits');
    expect(PARTICIPANTS.every((name) => cluster.nodes.isRunning(name))).toBe(true);
  }
});
