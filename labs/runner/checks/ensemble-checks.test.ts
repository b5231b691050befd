import { expect, test } from 'vitest';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import type { RolesFactory } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';
import { expectGuaranteesHold } from './ensemble-checks.js';
import { SimulatedAttempt } from './simulated-attempt.js';

const script: EnsembleFault[] = [{ kind: 'isolate the leader', atMs: 3000, forMs: 6000 }];
const plan = createEnsemblePlan(1, { participants: 3, observers: 0, clients: 1, script });

test('a violated guarantee is reported, and the diagram ends at the violation', async () => {
  const attempt = new SimulatedAttempt(1, false);
  const defect = ENSEMBLE_DEFECTS.find(({ assumption }) => assumption.startsWith('A proposal that was sent to all'));
  await expect(expectGuaranteesHold(attempt, plan, defect?.roles)).rejects.toMatchObject({
    expected: 'nothing committed is lost',
    violated: 'committed-writes-survive',
    got: expect.stringMatching(/^zoo\d leads in epoch 2 with 0x1\w+, but 0x1\w+ was committed$/),
  });
  const { diagram } = attempt.trace();
  expect(diagram).toContainEqual(expect.objectContaining({ kind: 'packet', text: 'FOLLOWERINFO epoch 0' }));
  expect(diagram).toContainEqual(expect.objectContaining({ kind: 'packet', text: 'create /one ""' }));
  expect(diagram.some(({ text, isLost }) => isLost && text.startsWith('COMMIT '))).toBe(true);
  expect(diagram.at(-1)).toMatchObject({ kind: 'event', text: expect.stringContaining('epoch 2') });
});

/** Roles whose quorum verifier throws. */
const rolesThatThrow =
  (error: Error): RolesFactory =>
  (peer) =>
    createServerRoles({
      get member() {
        const { verifier } = peer.member;
        const containsQuorum = (): boolean => {
          throw error;
        };
        return { ...peer.member, verifier: withOverrides(verifier, { containsQuorum }) };
      },
    });

test('an error inside a server is rethrown even if the server caught it', async () => {
  const error = new TypeError('a mistake of the learner');
  const run = expectGuaranteesHold(new SimulatedAttempt(1, false), plan, rolesThatThrow(error));
  await expect(run).rejects.toBe(error);
});

test('a violated internal invariant is reported as a sentence', async () => {
  const error = new InvariantViolation('writes-complete-in-order');
  const run = expectGuaranteesHold(new SimulatedAttempt(1, false), plan, rolesThatThrow(error));
  await expect(run).rejects.toMatchObject({ expected: 'writes complete in order', violated: undefined });
});

test('correct servers pass despite a disk failure', async () => {
  const broken: EnsembleFault[] = [...script, { kind: 'fsync error', server: 1, atMs: 12_000, forMs: 1000 }];
  const run = await expectGuaranteesHold(new SimulatedAttempt(1, false), { ...plan, faults: broken });
  expect(run.zoo.members.some(({ machine }) => machine.disk.faults.failSyncs === 0)).toBe(true);
});
