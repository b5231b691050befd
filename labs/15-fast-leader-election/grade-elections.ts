/**
 * Helpers for the checks of lab 15: builders for votes and ensembles, and simulated elections with invariant checks.
 */
import { inspect } from 'node:util';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { Candidate, ElectionRound } from '#15-fast-leader-election/election-round.js';
import { formatCandidate, formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import { runElectionPlan } from '#simulator/cluster/election/election-fault-run.js';
import type { ElectionPlan, PlannedFault } from '#simulator/cluster/election/election-plan.js';
import { type ElectionServer, SimulatedElection } from '#simulator/cluster/election/simulated-election.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { isUpToDate } from './grade-quorums.js';

export const sid = (id: number): ServerId => serverId(BigInt(id));

/** A candidate whose log has the given number of transactions in the given epoch. */
export function candidate(id: number, epoch: number, transactions: number): Candidate {
  const lastZxid = zxid((BigInt(epoch) << 32n) + BigInt(transactions));
  return candidateOf({ leader: sid(id), zxid: lastZxid, peerEpoch: BigInt(epoch) });
}

/** Extracts the candidate from a vote. */
export function candidateOf({ leader, zxid, peerEpoch }: Candidate): Candidate {
  const candidate = { leader, zxid, peerEpoch };
  return withDisplayName(candidate, formatCandidate(candidate));
}

/** A vote for a candidate, with the sender's round and state. */
export function voteFor(of: Candidate, round: number, state: PeerState = 'looking'): Vote {
  const { leader, zxid, peerEpoch } = of;
  const vote = { leader, zxid, peerEpoch, electionEpoch: BigInt(round), state, version: 2 };
  return withDisplayName(vote, formatVote(vote));
}

/** Compares two votes in their formatted form: `round 1, votes 2 (epoch 1, zxid 0x10000000a)`. */
export function expectVote(
  attempt: Attempt,
  got: Vote | undefined,
  expected: Vote | undefined,
  description: string,
): void {
  attempt.equal(got && formatVote(got), expected && formatVote(expected), description);
}

/** An ensemble of servers 1, 2, 3 …, with the voters first. */
export function ensemble(voters: number, observers = 0, version = 0n): QuorumMaj {
  const servers = Array.from({ length: voters + observers }, (_, index): QuorumServer => {
    const host = `zk${index + 1}`;
    return {
      id: sid(index + 1),
      addresses: [{ quorum: { host, port: 2888 }, election: { host, port: 3888 } }],
      clientAddress: null,
      role: index < voters ? 'participant' : 'observer',
    };
  });
  const displayName = `${voters} voters${observers > 0 ? `, ${observers} observer${observers > 1 ? 's' : ''}` : ''}`;
  return withDisplayName(new QuorumMaj(servers, version), displayName);
}

/** A copy of a verifier in which one server has zero weight. */
export function withoutWeight(of: ServerId, verifier: QuorumVerifier): QuorumVerifier {
  const other: QuorumVerifier = Object.create(verifier);
  const displayName = `${inspect(verifier)}, where server ${of} has zero weight`;
  return withDisplayName(Object.assign(other, { weightOf: (id: ServerId) => (id === of ? 0 : 2) }), displayName);
}

/** Server `id` in its first round, with a log of epoch 1 and ten transactions. */
export function roundOf(
  attempt: Attempt,
  Round: typeof ElectionRound,
  id: number,
  ...verifiers: QuorumVerifier[]
): ElectionRound {
  const elector = { id: sid(id), initialVote: candidate(id, 1, 10), verifiers };
  const displayName = `server ${id} of ${verifiers.map((verifier) => inspect(verifier)).join(', and of ')}`;
  return attempt.construct('round', Round, withDisplayName(elector, displayName), 1n);
}

/** The expectation that a report shows for each invariant of the election checker. */
const EXPECTED: Readonly<Record<string, string>> = {
  'leader-has-a-quorum':
    'a server ends its election only with a quorum, and joins an existing leader only after that leader confirms it',
  'leader-is-most-up-to-date-in-quorum': 'the new leader is the most up-to-date server of a quorum',
  'one-leader-per-established-round': 'one leader per established round',
  'message-rate-is-bounded': 'two servers do not exchange messages forever',
  'election-terminates': 'all servers that can reach a quorum eventually agree on one leader',
  'best-candidate-wins-without-faults': 'the best candidate wins, because no fault delayed its vote',
  'run-terminates': 'the run terminates',
};

/** The checker also rejects a wrong tie-break and following a leader that is gone, which cost only time. */
function safetyOf(violated: string, zoo: SimulatedElection): SafetyInvariant | undefined {
  if (violated === 'one-leader-per-established-round') return 'one-leader';
  if (violated === 'leader-has-a-quorum') return zoo.checker.isUnsupported ? 'quorums-intersect' : undefined;
  if (violated !== 'leader-is-most-up-to-date-in-quorum') return undefined;
  const servers = [...zoo.servers.values()];
  const mayLackCommit = ({ state, candidate }: ElectionServer): boolean => {
    const notAhead = servers.filter((other) => isUpToDate(candidate, other.candidate)).map(({ id }) => id);
    return state === 'leading' && !zoo.verifier.containsQuorum(new Set(notAhead));
  };
  // A leader that is already established may have been deposed without knowing it.
  return servers.some((server) => !server.isEstablished && mayLackCommit(server))
    ? 'committed-writes-survive'
    : undefined;
}

/** Runs a plan and fails the attempt if any invariant is violated. */
export async function expectInvariantsHold(attempt: SimulatedAttempt, plan: ElectionPlan): Promise<SimulatedElection> {
  const { zoo, failure } = await runElectionPlan(plan, {}, (created) => attempt.observe(created));
  if (failure)
    attempt
      .safety(safetyOf(failure.invariant, zoo))
      .fail(EXPECTED[failure.invariant] ?? failure.invariant, failure.details);
  return zoo;
}

export interface Member {
  readonly epoch?: number;
  readonly transactions?: number;
  readonly startMs?: number;
  readonly pastRounds?: number;
}

/** Builds a plan from explicit lists of voters and observers. */
export function planOf(
  attempt: SimulatedAttempt,
  voters: readonly Member[],
  observers: readonly Member[] = [],
  faults: readonly PlannedFault[] = [],
): ElectionPlan {
  const servers = [...voters, ...observers].map((member, index) => ({
    id: index + 1,
    role: index < voters.length ? ('participant' as const) : ('observer' as const),
    epoch: 1,
    transactions: 0,
    startMs: 0,
    pastRounds: 0,
    ...member,
  }));
  return { seed: attempt.seed, servers, network: 'normal', faults, permanentlyDown: [] };
}

/** Creates a simulated election that the check drives itself. */
export function elect(attempt: SimulatedAttempt, plan: ElectionPlan): SimulatedElection {
  return attempt.observe(new SimulatedElection(plan));
}

/** Advances the simulation and fails the attempt if a safety invariant is violated. */
export function runFor(attempt: SimulatedAttempt, zoo: SimulatedElection, ms: number): Promise<void> {
  return reportViolations(attempt, zoo, zoo.simulation.runFor(ms));
}

async function reportViolations(attempt: SimulatedAttempt, zoo: SimulatedElection, run: Promise<void>): Promise<void> {
  try {
    await run;
  } catch (error) {
    if (!(error instanceof InvariantViolation)) throw error;
    attempt
      .safety(safetyOf(error.invariant, zoo))
      .fail(EXPECTED[error.invariant] ?? error.invariant, zoo.checker.details);
  }
}

export const countNotifications = (zoo: SimulatedElection): number =>
  zoo.transcript.entries.filter((entry) => entry.kind === 'message' && entry.vote !== null).length;

/** The time limit for an election, including the time to detect a failed leader. */
const SETTLED_WITHIN_MS = 40_000;

/** Asserts that all servers but those in `except` agree on one leader within the time limit. */
export async function expectSettled(
  attempt: SimulatedAttempt,
  zoo: SimulatedElection,
  except: readonly number[] = [],
): Promise<void> {
  const untilMs = zoo.simulation.nowMs + SETTLED_WITHIN_MS;
  await reportViolations(attempt, zoo, zoo.simulation.run({ until: () => zoo.isSettled(except), untilMs }));
  attempt.assert(zoo.isSettled(except), 'all servers agree on one leader', zoo.stateSummary);
}
