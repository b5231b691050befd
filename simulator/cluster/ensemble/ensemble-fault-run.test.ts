import { expect, test } from 'vitest';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { withVersion } from '#14-leader-election/quorum-config.js';
import { checkSessions } from '#simulator/checkers/session-checker.js';
import { EnsembleFaultRun, runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';

/** Only a few seeds; coverage-marks.test.ts runs many more. */
test('every invariant holds under random faults', async () => {
  for (let seed = 101; seed <= 106; seed++) expect((await runEnsemblePlan(createSwarmPlan(seed))).violation).toBeNull();
});

test('the same seed gives the same run', async () => {
  const textOf = async (seed: number): Promise<string> =>
    (await runEnsemblePlan(createSwarmPlan(seed))).transcript.text();
  const first = await textOf(9);
  expect(await textOf(9)).toBe(first);
  expect(await textOf(10)).not.toBe(first);
});

test('the checkers notice a configuration off the chain, and a write on a read-only connection', async () => {
  const plan = createEnsemblePlan(1, { participants: 3, clients: 1, reconfig: true, script: [] });
  const { zoo, stateChecker, transcript, checker, violation } = await runEnsemblePlan({ ...plan, durationMs: 3000 });
  expect(violation).toBeNull();

  const { membership } = zoo.member(1).peer ?? expect.unreachable();
  Object.assign(membership, { current: withVersion(membership.committed, 5n, {}) });
  stateChecker?.check();
  expect(stateChecker?.violation?.invariant).toBe('configurations-form-one-chain');

  for (const entry of transcript.entries) {
    if (entry.kind === 'packet' && entry.packet.kind === 'connectResponse')
      Object.assign(entry.packet.details.record ?? {}, { readOnly: true });
  }
  expect(checkSessions(transcript.entries, checker.history)?.invariant).toBe('read-only-servers-refuse-writes');
});

test('the checker of recovery notices a standalone server that does not fsync, although it never crashes', async () => {
  const invariants = [];
  // A run recovers only a few copies, and a power loss may spare what was not fsynced.
  for (let seed = 1; seed <= 5; seed++) {
    const plan = createEnsemblePlan(seed, { participants: 1, observers: 0, clients: 3, script: [] });
    const run = new EnsembleFaultRun({ ...plan, features: ['standalone'] }, createServerRoles);
    Object.assign(run.zoo.configuration.server, { forceSync: false });
    // This invariant would fail first.
    Object.assign(run.stateChecker ?? {}, { checkCommits: () => {} });
    await run.run();
    invariants.push(run.violation?.invariant);
  }
  expect(invariants).toContain('recovery-keeps-acknowledged-writes');
});
