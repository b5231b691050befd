/** Generates the steps of lab 15's differential test, and builds the votes that they describe. */
import { zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { ENSEMBLES, membersOf, type Verifiers } from './grade-quorums.js';

export const GAPS = {
  totalOrderPredicate: '15.1',
  hasQuorum: '15.2',
  onLookingNotification: '15.3',
  remainingWaitMs: '15.4',
  checkLeader: '15.5',
  onEstablishedNotification: '15.5',
  shouldReply: '15.6',
} as const;
type Call = keyof typeof GAPS;

export interface Config {
  readonly verifiers: Verifiers;
  readonly members: readonly ServerId[];
  /** The server under test. */
  readonly id: ServerId;
  /** The calls to draw from. */
  readonly calls: readonly Call[];
  /** The epoch of the oldest log. */
  readonly epoch: bigint;
  readonly firstRound: bigint;
  readonly startMs: number;
}

const LOOKING = 'onLookingNotification';
const ESTABLISHED = 'onEstablishedNotification';
const CALL_MIXES: readonly (readonly Call[])[] = [
  [LOOKING, LOOKING, ESTABLISHED, 'totalOrderPredicate', 'hasQuorum', 'checkLeader', 'shouldReply'],
  [LOOKING, LOOKING, LOOKING, LOOKING, ESTABLISHED],
  [LOOKING, ESTABLISHED, ESTABLISHED, ESTABLISHED],
];
/** Small numbers, numbers that are about to gain a digit, and numbers that only a bigint holds exactly. */
const MAGNITUDES = [
  { epoch: 0n, firstRound: 1n, startMs: 0 },
  { epoch: 9n, firstRound: 9n, startMs: 9900.25 },
  { epoch: 2n ** 30n, firstRound: 2n ** 60n, startMs: 2 ** 32 - 100 },
];

export const CONFIGURATIONS: readonly Config[] = MAGNITUDES.flatMap((magnitude) =>
  ENSEMBLES.flatMap((verifiers) => {
    const members = membersOf(verifiers);
    return members.flatMap((id) => CALL_MIXES.map((calls) => ({ verifiers, members, id, calls, ...magnitude })));
  }),
);

/** A log: its server's epoch, and the epoch and counter of its last zxid. Epochs are relative to `Config.epoch`. */
type Log = readonly [peerEpoch: bigint, zxidEpoch: bigint, counter: bigint];
export const OWN_LOG: Log = [0n, 0n, 10n];
const LOGS: readonly Log[] = [
  OWN_LOG,
  OWN_LOG,
  [0n, 0n, 0n],
  [0n, 0n, 9n],
  [0n, 0n, 11n],
  [0n, 0n, 2n ** 32n - 1n],
  [1n, 0n, 10n],
  [1n, 1n, 0n],
];
/** Belongs to no configuration. */
const STRANGER = serverId(77n);
const STATES: readonly PeerState[] = ['looking', 'looking', 'following', 'leading', 'observing'];

/** Independent votes would rarely form a quorum, so a vote is a copy of an earlier one, with some fields replaced. */
export interface VoteSpec {
  readonly copies: 'own vote' | 'last notification';
  readonly leader: ServerId | null;
  readonly log: Log | null;
  /** Relative to the current round. */
  readonly round: bigint | null;
  readonly state: PeerState;
  readonly version: number;
}

export interface Step {
  readonly call: Call;
  readonly sender: ServerId;
  readonly vote: VoteSpec;
  /** A second vote for each member, for the calls that take more than one; null if the member has not voted. */
  readonly others: readonly (VoteSpec | null)[];
  /** For `shouldReply`. */
  readonly isFromVoter: boolean;
  /** The time that passes before a notification. */
  readonly elapsedMs: number;
  /** How long after the end of the finalize wait the timer fires; null if the next notification comes first. */
  readonly timerLateMs: number | null;
}

/** Every other step is `remainingWaitMs`, because the real caller follows each notification with it. */
export function generateStep(random: SeededRandom, index: number, { members, id, calls }: Config): Step {
  const call = index % 2 === 0 ? 'remainingWaitMs' : oneOf(random, calls);
  const peers = members.filter((member) => member !== id);
  const pick = (ids: readonly ServerId[]): ServerId => (random.integer(20) === 0 ? STRANGER : oneOf(random, ids));
  const generateVote = (changeOneIn: number): VoteSpec => ({
    copies: random.integer(call === ESTABLISHED ? 5 : 2) === 0 ? 'own vote' : 'last notification',
    leader: random.integer(changeOneIn) === 0 ? pick(members) : null,
    log: random.integer(changeOneIn) === 0 ? oneOf(random, LOGS) : null,
    round: random.integer(changeOneIn) === 0 ? oneOf(random, [-2n, -1n, 0n, 0n, 1n, 1n, 3n]) : null,
    state: oneOf(random, STATES),
    version: oneOf(random, [2, 2, 2, 2, 1, 0]),
  });
  const isNotification = call === LOOKING || call === ESTABLISHED;
  const generateOther = (): VoteSpec | null =>
    random.integer(5) === 0 ? null : generateVote(call === 'hasQuorum' ? 8 : 2);
  return {
    call,
    sender: pick(peers),
    vote: generateVote(isNotification ? 4 : 1),
    others: isNotification || call === 'remainingWaitMs' ? [] : members.map(generateOther),
    isFromVoter: random.integer(2) === 0,
    elapsedMs: oneOf(random, [0, 0, 0, 0.25, 10, 50, 50, 199.75]),
    timerLateMs: random.integer(8) === 0 ? oneOf(random, [0, 0.5, 5000]) : null,
  };
}

export function candidateWith({ epoch }: Config, leader: ServerId, [peerEpoch, zxidEpoch, counter]: Log): Candidate {
  return { leader, peerEpoch: epoch + peerEpoch, zxid: zxid(((epoch + zxidEpoch) << 32n) + counter) };
}

/**
 * @param original the vote that the spec copies
 * @param sender if it has a leader, it leads exactly if the vote names it
 */
export function buildVote(
  config: Config,
  spec: VoteSpec,
  { original, currentRound, sender }: { original: Vote; currentRound: bigint; sender: ServerId },
): Vote {
  const leader = spec.leader ?? original.leader;
  const { zxid, peerEpoch } = spec.log === null ? original : candidateWith(config, leader, spec.log);
  const round = spec.round === null ? original.electionEpoch : currentRound + spec.round;
  const establishedState = leader === sender ? 'leading' : 'following';
  const state = spec.state === 'looking' ? 'looking' : establishedState;
  const { version } = spec;
  const vote: Vote = { leader, zxid, peerEpoch, electionEpoch: round < 1n ? 1n : round, state, version };
  return withDisplayName(vote, `${formatVote(vote)}${version === 2 ? '' : `, version ${version}`}`);
}
