/**
 * Whole ensembles for the simulated checks: every server has the learner's file in it, clients write and read without a
 * break, and things go wrong. Somebody looks on who knows what no server can know, and asks whether ZooKeeper keeps what it
 * promises.
 *
 *     simulated({ gap: '17.3', name: '…', invariant: '…', seeds: 5 }, async (attempt) => {
 *       await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { faults: ['crash the leader'] }));
 *     });
 */
import { InvariantViolation } from '#00-introduction/invariant.js';
import { DiskError } from '#00-introduction/world.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { EnsembleFaultRun, type RolesFactory } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import {
  createEnsemblePlan,
  type EnsemblePlan,
  type EnsemblePlanOptions,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { Mismatch } from './attempt.js';
import type { ObservableRun, ObservedEntry, SimulatedAttempt } from './simulated-attempt.js';

/**
 * Runs a plan, and expects that every promise is kept.
 * @param plan with the seed of the attempt
 * @param makeRoles servers that are not right, for tests of this
 * @throws {Mismatch} a promise was broken; the diagram ends there
 * @throws what the learner's code has thrown in a server
 */
export async function expectGuaranteesHold(
  attempt: SimulatedAttempt,
  plan: EnsemblePlan,
  makeRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  const run = new EnsembleFaultRun(plan, makeRoles);
  attempt.observe(new ObservedEnsemble(run));
  await run.run();
  const thrown = findRoleError(run);
  if (thrown instanceof InvariantViolation) {
    // Found by a part that has to rely on what the learner's code does.
    throw new Mismatch(
      'a server',
      undefined,
      thrown.invariant.replaceAll('-', ' '),
      'it is not so, and the server stops',
    );
  }
  if (thrown) throw thrown;
  if (run.violation) {
    const { invariant: guarantee, details } = run.violation;
    throw new Mismatch(
      'the ensemble',
      undefined,
      GUARANTEE_DESCRIPTIONS[guarantee] ?? guarantee.replaceAll('-', ' '),
      withMachineNames(details),
    );
  }
  return run;
}

const SHORT_RUN_MS = 10_000;

/**
 * The same with a plan that is made from the attempt's seed, and cut short: clients write to all servers and read, while what
 * the options say goes wrong.
 */
export async function expectGuaranteesHoldInShortRun(
  attempt: SimulatedAttempt,
  options: EnsemblePlanOptions,
): Promise<void> {
  const plan = createEnsemblePlan(attempt.seed, options);
  const faults = plan.faults.filter(({ atMs }) => atMs < SHORT_RUN_MS);
  await expectGuaranteesHold(attempt, { ...plan, durationMs: SHORT_RUN_MS, faults });
}

/** The names of the others are sentences already. */
const GUARANTEE_DESCRIPTIONS: Readonly<Record<string, string>> = {
  integrity: 'a server has only what a leader has proposed, as it was proposed',
  'primary-order': 'a leader numbers its transactions without a gap, behind all that it knows',
  'total-order': 'all servers have the same transactions in the same order',
  agreement: 'what takes effect on one server takes effect on all',
  'one-leader-per-epoch': 'an epoch has one leader',
  'only-disk-errors-stop-a-server': 'the servers go on',
};

/** As the diagram calls them. */
const withMachineNames = (story: string): string => story.replace(/\bserver (?=\d)/g, 'zoo');

/** A server that finds itself wrong stops; a role that fails otherwise is logged, and the server looks for a leader again. */
function findRoleError({ zoo }: EnsembleFaultRun): unknown {
  const causes = zoo.members.flatMap(({ machine, failure }) => [
    failure,
    ...machine.logEntries.filter(({ message }) => message.endsWith(' has failed')).map(({ cause }) => cause),
  ]);
  return causes.find((cause) => cause && !(cause instanceof DiskError));
}

/** Clients, servers, and what befalls them, in the order of time. */
class ObservedEnsemble implements ObservableRun {
  readonly simulation: ObservableRun['simulation'];
  private readonly run: EnsembleFaultRun;
  private readonly quorum: QuorumTranscript;

  constructor(run: EnsembleFaultRun) {
    this.run = run;
    this.simulation = run.zoo.simulation;
    this.quorum = new QuorumTranscript(this.simulation, QUORUM_PORT);
  }

  get transcript(): ObservableRun['transcript'] {
    const { transcript, violation } = this.run;
    const endMs = violation?.atMs ?? Number.POSITIVE_INFINITY;
    const entries: ObservedEntry[] = [...transcript.entries, ...this.quorum.entries];
    return { entries: entries.filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs) };
  }
}
