/**
 * Whole ensembles for the simulated checks: every server has the learner's file in it, clients write and read without a
 * break, and things go wrong. Somebody looks on who knows what no server can know, and asks whether ZooKeeper keeps what it
 * promises.
 *
 *     simulated({ gap: '17.3', name: '…', invariant: '…', seeds: 5 }, async (attempt) => {
 *       await expectPromisesKept(attempt, makeEnsemblePlan(attempt.seed, { faults: ['crash the leader'] }));
 *     });
 */
import { InvariantViolation } from '#00-introduction/invariant.js';
import { DiskError } from '#00-introduction/world.js';
import { rolesOfServer } from '#08-cluster-startup/quorum-peer.js';
import { type MakeRoles, PlannedEnsemble } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import {
  type EnsemblePlan,
  type EnsemblePlanOptions,
  makeEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { Mismatch } from './attempt.js';
import type { SeenEntry, SimulatedAttempt, Watchable } from './simulated-attempt.js';

/**
 * Runs a plan, and expects that every promise is kept.
 * @param plan with the seed of the attempt
 * @param makeRoles servers that are not right, for tests of this
 * @throws {Mismatch} a promise was broken; the diagram ends there
 * @throws what the learner's code has thrown in a server
 */
export async function expectPromisesKept(
  attempt: SimulatedAttempt,
  plan: EnsemblePlan,
  makeRoles: MakeRoles = rolesOfServer,
): Promise<PlannedEnsemble> {
  const run = new PlannedEnsemble(plan, makeRoles);
  attempt.watch(new Watched(run));
  await run.run();
  const thrown = errorOfRole(run);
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
  if (run.breach) {
    const { promise, story } = run.breach;
    throw new Mismatch(
      'the ensemble',
      undefined,
      PROMISES[promise] ?? promise.replaceAll('-', ' '),
      withMachines(story),
    );
  }
  return run;
}

const SHORT_RUN_MS = 10_000;

/**
 * The same with a plan that is made from the attempt's seed, and cut short: clients write to all servers and read, while what
 * the options say goes wrong.
 */
export async function expectShortRunToKeepPromises(
  attempt: SimulatedAttempt,
  options: EnsemblePlanOptions,
): Promise<void> {
  const plan = makeEnsemblePlan(attempt.seed, options);
  const faults = plan.faults.filter(({ atMs }) => atMs < SHORT_RUN_MS);
  await expectPromisesKept(attempt, { ...plan, lastsMs: SHORT_RUN_MS, faults });
}

/** The names of the others are sentences already. */
const PROMISES: Readonly<Record<string, string>> = {
  integrity: 'a server has only what a leader has proposed, as it was proposed',
  'primary-order': 'a leader numbers its transactions without a gap, behind all that it knows',
  'total-order': 'all servers have the same transactions in the same order',
  agreement: 'what takes effect on one server takes effect on all',
  'one-leader-an-epoch': 'an epoch has one leader',
  'only-a-broken-disk-stops-a-server': 'the servers go on',
};

/** As the diagram calls them. */
const withMachines = (story: string): string => story.replace(/\bserver (?=\d)/g, 'zoo');

/** A server that finds itself wrong stops; a role that fails otherwise is logged, and the server looks for a leader again. */
function errorOfRole({ zoo }: PlannedEnsemble): unknown {
  const causes = zoo.members.flatMap(({ machine, failure }) => [
    failure,
    ...machine.logEntries.filter(({ message }) => message.endsWith(' has failed')).map(({ cause }) => cause),
  ]);
  return causes.find((cause) => cause && !(cause instanceof DiskError));
}

/** Clients, servers, and what befalls them, in the order of time. */
class Watched implements Watchable {
  readonly simulation: Watchable['simulation'];
  private readonly run: PlannedEnsemble;
  private readonly quorum: QuorumTranscript;

  constructor(run: PlannedEnsemble) {
    this.run = run;
    this.simulation = run.zoo.simulation;
    this.quorum = new QuorumTranscript(this.simulation, QUORUM_PORT);
  }

  get transcript(): Watchable['transcript'] {
    const { conversations, breach } = this.run;
    const endMs = breach?.atMs ?? Number.POSITIVE_INFINITY;
    const entries: SeenEntry[] = [...conversations.entries, ...this.quorum.entries];
    return { entries: entries.filter(({ atMs }) => atMs <= endMs).sort((one, other) => one.atMs - other.atMs) };
  }
}
