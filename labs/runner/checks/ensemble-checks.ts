/**
 * Simulated checks on whole ensembles. Every server runs the learner's file, clients read and write continuously, and
 * faults are injected. A checker with a global view verifies ZooKeeper's guarantees.
 *
 *     simulated({ gap: '17.3', name: '…', invariant: '…', seeds: 5 }, async (attempt) => {
 *       await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { faults: ['crash the leader'] }));
 *     });
 */
import { InvariantViolation } from '#00-introduction/invariant.js';
import { DiskError } from '#00-introduction/world.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { checkSessions } from '#simulator/checkers/session-checker.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import { EnsembleFaultRun, type RolesFactory } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import {
  createEnsemblePlan,
  type EnsemblePlan,
  type EnsemblePlanOptions,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT, type SimulatedEnsemble, type ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SafetyInvariant } from '../grading/safety.js';
import { Mismatch } from './attempt.js';
import type { ObservableRun, ObservedEntry, SimulatedAttempt } from './simulated-attempt.js';

/**
 * Runs a plan and asserts that every guarantee holds.
 * @param plan created from the attempt's seed
 * @param makeRoles lets this module's tests substitute defective servers
 * @throws {Mismatch} if a guarantee is violated; the diagram ends at the violation
 * @throws any error that the learner's code threw inside a server
 */
export async function expectGuaranteesHold(
  attempt: SimulatedAttempt,
  plan: EnsemblePlan,
  makeRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  const run = new EnsembleFaultRun(plan, makeRoles, false);
  attempt.observe(new ObservedEnsemble(run));
  await run.run();
  // An exception, such as that of an unwritten gap, comes first: the checker misjudges a server that it has interrupted.
  const thrown = findRoleError(run.zoo);
  if (thrown instanceof InvariantViolation) {
    // Raised by server code that relies on the learner's code.
    throw new Mismatch(
      'a server',
      undefined,
      thrown.invariant.replaceAll('-', ' '),
      'this invariant was violated, and the server stopped',
    );
  }
  if (thrown) throw thrown;
  run.violation = findSafetyViolation(run) ?? run.violation;
  if (run.violation) throw toMismatch(run.violation);
  return run;
}

const SHORT_RUN_MS = 10_000;

/**
 * Like `expectGuaranteesHold`, with a shortened plan generated from the attempt's seed. Clients read and write on all
 * servers while the faults in `options` are injected.
 */
export async function expectGuaranteesHoldInShortRun(
  attempt: SimulatedAttempt,
  options: EnsemblePlanOptions,
): Promise<void> {
  const plan = createEnsemblePlan(attempt.seed, options);
  const faults = plan.faults.filter(({ atMs }) => atMs < SHORT_RUN_MS);
  await expectGuaranteesHold(attempt, { ...plan, durationMs: SHORT_RUN_MS, faults });
}

/** Asserts that a client that has only been idle is still connected. */
export function expectSessionKept(attempt: SimulatedAttempt, zoo: SimulatedEnsemble, alice: ZooKeeper): void {
  // A server that fails disconnects its clients, and their sessions may then expire on time.
  const isEarly = alice.state === 'Expired' && !findRoleError(zoo);
  attempt.safety(isEarly ? 'no-early-expiration' : undefined).equal(alice.state, 'SyncConnected', 'the state of alice');
}

/** The IDs of the other guarantees already read as sentences. */
const GUARANTEE_DESCRIPTIONS: Readonly<Record<string, string>> = {
  integrity: 'a server holds only transactions that a leader proposed, unchanged',
  'primary-order': 'a leader assigns consecutive zxids, after all those in its history',
  'total-order': 'all servers have the same transactions in the same order',
  agreement: 'a transaction committed on one server is committed on all',
  'one-leader-per-epoch': 'an epoch has one leader',
  'only-disk-errors-stop-a-server': 'the servers keep running',
  'read-your-writes': 'a session sees its own writes',
  'monotonic-reads': 'a session never sees an older state than it has already seen',
};

/** The guarantees that are left out are about progress. */
const SAFETY_GUARANTEES: Readonly<Record<string, SafetyInvariant>> = {
  'one-leader-per-epoch': 'one-leader',
  'nothing-committed-is-lost': 'committed-writes-survive',
  'no-acknowledged-write-is-lost': 'committed-writes-survive',
  integrity: 'replicas-agree',
  'primary-order': 'replicas-agree',
  'total-order': 'replicas-agree',
  agreement: 'replicas-agree',
  'replicas-converge': 'replicas-agree',
  'writes-are-linearizable': 'consistent-order',
  'reads-return-committed-data': 'consistent-order',
  'reads-after-sync-are-up-to-date': 'consistent-order',
  'read-your-writes': 'consistent-order',
  'monotonic-reads': 'consistent-order',
  'writes-commit-in-the-order-sent': 'consistent-order',
  'replies-belong-to-their-requests': 'at-most-once',
  'no-watch-is-lost': 'no-watch-is-lost',
};

/** A run that has stalled does not check what its clients saw, and would hide a violation there. */
function findSafetyViolation({ violation, transcript, checker }: EnsembleFaultRun): Violation | null {
  if (violation === null || violation.invariant in SAFETY_GUARANTEES) return violation;
  return checkSessions(transcript.entries, checker.history);
}

function toMismatch({ invariant: guarantee, details }: Violation): Mismatch {
  const expected = GUARANTEE_DESCRIPTIONS[guarantee] ?? guarantee.replaceAll('-', ' ');
  const mismatch = new Mismatch('the ensemble', undefined, expected, withMachineNames(details));
  mismatch.violated = SAFETY_GUARANTEES[guarantee];
  return mismatch;
}

/** Uses the diagram's names for servers. */
const withMachineNames = (details: string): string => details.replace(/\bserver (?=\d)/g, 'zoo');

/**
 * A server stops on an invariant violation. After any other error in a role, it logs the error and starts an election.
 */
function findRoleError(zoo: SimulatedEnsemble): unknown {
  const causes = zoo.members.flatMap(({ events, failure }) => [
    failure,
    ...events.flatMap((event) =>
      event.kind === 'role-failure' && !(event.error instanceof InvariantViolation) ? [event.error] : [],
    ),
  ]);
  return causes.find((cause) => cause && !(cause instanceof DiskError));
}

/** Merges client traffic, quorum traffic and faults in chronological order. */
class ObservedEnsemble implements ObservableRun {
  readonly simulation: ObservableRun['simulation'];
  readonly zoo: SimulatedEnsemble;
  private readonly run: EnsembleFaultRun;
  private readonly quorum: QuorumTranscript;
  private readonly entries: ObservedEntry[] = [];
  private quorumCount = 0;

  constructor(run: EnsembleFaultRun) {
    this.run = run;
    this.zoo = run.zoo;
    this.simulation = run.zoo.simulation;
    this.quorum = new QuorumTranscript(this.simulation, QUORUM_PORT);
  }

  get endMs(): number | undefined {
    return this.run.violation?.atMs;
  }

  /** Only new entries are merged, because every print asks for its place among them. */
  get transcript(): ObservableRun['transcript'] {
    const { entries, run, quorum, quorumCount } = this;
    const added = [...run.transcript.entries.slice(entries.length - quorumCount), ...quorum.entries.slice(quorumCount)];
    for (const entry of added.sort((a, b) => a.atMs - b.atMs)) entries.push(entry);
    this.quorumCount = quorum.entries.length;
    return { entries };
  }
}
