import { expect, test } from 'vitest';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { rolesOfServer } from '#08-cluster-startup/quorum-peer.js';
import { altered } from '#29-zab/simulation/with-overrides.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import type { MakeRoles } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { type EnsembleFault, makeEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { expectPromisesKept } from './ensemble-checks.js';
import { SimulatedAttempt } from './simulated-attempt.js';

const script: EnsembleFault[] = [{ kind: 'isolate the leader', atMs: 3000, forMs: 6000 }];
const plan = makeEnsemblePlan(1, { participants: 3, observers: 0, clients: 1, script });

test('a promise that is broken is told, and the diagram ends with what shows it', async () => {
  const attempt = new SimulatedAttempt(1, false);
  const defect = ENSEMBLE_DEFECTS.find(({ belief }) => belief.startsWith('What all were sent'));
  await expect(expectPromisesKept(attempt, plan, defect?.roles)).rejects.toMatchObject({
    expected: 'nothing committed is lost',
    got: expect.stringMatching(/^zoo\d leads in epoch 2 with 0x1\w+, but 0x1\w+ was committed$/),
  });
  const { diagram } = attempt.trace();
  expect(diagram).toContainEqual(expect.objectContaining({ kind: 'packet', text: 'FOLLOWERINFO epoch 0' }));
  expect(diagram).toContainEqual(expect.objectContaining({ kind: 'packet', text: 'create /one ""' }));
  expect(diagram.some(({ text, isLost }) => isLost && text.startsWith('COMMIT '))).toBe(true);
  expect(diagram.at(-1)).toMatchObject({ text: 'serving clients as the leader, in epoch 2' });
});

/** Servers in which somebody counts votes, and stumbles. */
const stumblingWith =
  (error: Error): MakeRoles =>
  (peer) =>
    rolesOfServer({
      get member() {
        const { verifier } = peer.member;
        const containsQuorum = (): boolean => {
          throw error;
        };
        return { ...peer.member, verifier: altered(verifier, { containsQuorum }) };
      },
    });

test('an error in a server is thrown as it is, wherever the server has caught it', async () => {
  const error = new TypeError('a mistake of the learner');
  const run = expectPromisesKept(new SimulatedAttempt(1, false), plan, stumblingWith(error));
  await expect(run).rejects.toBe(error);
});

test('what a server relies on, and is not so, is told in words', async () => {
  const error = new InvariantViolation('writes-complete-in-order');
  const run = expectPromisesKept(new SimulatedAttempt(1, false), plan, stumblingWith(error));
  await expect(run).rejects.toMatchObject({ expected: 'writes complete in order' });
});

test('servers that are right pass, though a disk of theirs may fail', async () => {
  const broken: EnsembleFault[] = [...script, { kind: 'failing sync', server: 1, atMs: 12_000, forMs: 1000 }];
  const run = await expectPromisesKept(new SimulatedAttempt(1, false), { ...plan, faults: broken });
  expect(run.zoo.members.some(({ machine }) => machine.disk.faults.failSyncs === 0)).toBe(true);
});
