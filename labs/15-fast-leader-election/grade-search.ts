/**
 * The exhaustive search of lab 15: three servers that all run the learner's code. Each link is FIFO, as TCP is, but a
 * broken connection can lose notifications, and a new one can repeat the last.
 */
import { inspect } from 'node:util';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { formatCandidate, formatShortVote, formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { candidate } from './grade-elections.js';
import { hierarchical, isQuorum, isUpToDate, isVoter, majority, PLACEHOLDER, type Verifiers } from './grade-quorums.js';
import { type Input, lookingVote, ServerState } from './grade-server.js';

export const SEARCH_SITUATIONS = {
  elected: 'a server ends its election after the finalize wait',
  joined: 'a server joins an established leader',
  secondBest: 'a leader is elected without the best candidate',
  betterDuringWait: 'a better vote arrives during the finalize wait',
  laterRound: 'a server moves to a later round',
  lost: 'a notification is lost',
  restart: 'a server restarts while its votes are in flight',
} as const;

interface Config {
  readonly verifiers: Verifiers;
  /** The round in which each server starts. */
  readonly rounds: readonly bigint[];
  /** If true, server 2 has won that round with the vote of server 3, and only server 1 is looking. */
  readonly hasLeader?: boolean;
  /** How often a server may restart or leave its role. */
  readonly faults: number;
}

/** Server 2 has the latest epoch, and server 1 the highest zxid. */
const CANDIDATES: readonly Candidate[] = [
  candidate(1, 1, 7),
  { ...candidate(2, 1, 6), peerEpoch: 2n },
  candidate(3, 1, 5),
];
const THREE_VOTERS = majority([1n, 2n, 3n]);

const CONFIGURATIONS: readonly Config[] = [
  { verifiers: [THREE_VOTERS], rounds: [1n, 1n, 1n], faults: 0 },
  { verifiers: [THREE_VOTERS], rounds: [1n, 1n, 2n], faults: 0 },
  { verifiers: [THREE_VOTERS], rounds: [1n, 2n, 2n], hasLeader: true, faults: 1 },
  { verifiers: [majority([1n, 2n], [3n])], rounds: [1n, 1n, 2n], faults: 1 },
  { verifiers: [hierarchical([[1n, 2n, 3n]], { 2: 3 })], rounds: [1n, 1n, 1n], faults: 0 },
  { verifiers: [THREE_VOTERS, majority([1n, 2n], [3n])], rounds: [1n, 1n, 1n], faults: 0 },
];

interface Message {
  readonly vote: Vote;
  readonly text: string;
}

interface System {
  readonly attempt: Attempt;
  readonly verifiers: Verifiers;
  /** Indexed by server ID minus one. */
  readonly servers: ServerState[];
  /** Indexed by `linkIndex`. A delivered notification stays at the head of its link, so that it can be repeated. */
  readonly links: (readonly Message[])[];
  /** Short names for the parts of a fingerprint. All copies of a system share them. */
  readonly names: Map<string, number>;
  faultsLeft: number;
}

type Step =
  | { readonly kind: 'deliver'; readonly from: number; readonly to: number; readonly position: number }
  | { readonly kind: 'timer' | 'restart' | 'leave role'; readonly server: number };

const INDEXES = [0, 1, 2];
const linkIndex = (from: number, to: number): number => from * INDEXES.length + to;
const serverAt = ({ servers }: System, index: number): ServerState => servers[index] as ServerState;

export const ELECTION_SEARCH: SearchSpec<System, Step, Config> = {
  configurations: CONFIGURATIONS,
  setup,
  enabledSteps,
  apply,
  clone: (system) => ({ ...system, servers: [...system.servers], links: [...system.links] }),
  fingerprint: ({ servers, links, names, faultsLeft }) => {
    const nameOf = (text: string): number => names.get(text) ?? names.set(text, names.size).size - 1;
    const linkNames = links.map((link) => link.map(({ text }) => nameOf(text)).join());
    return `${servers.map(({ fingerprint }) => nameOf(fingerprint)).join()} ${linkNames.join(';')} ${faultsLeft}`;
  },
  maxSteps: 7,
  maxStates: 60_000,
};

function setup(attempt: Attempt, { verifiers, rounds, hasLeader, faults }: Config): System {
  attempt.record(`the ensemble has ${verifiers.map((verifier) => inspect(verifier)).join(', and is changing to ')}`);
  const servers = CANDIDATES.map((own, index) => {
    const { leader: id } = own;
    const initialVote = isVoter(verifiers, id) ? own : PLACEHOLDER;
    const round = rounds[index] as bigint;
    const vote: Vote =
      hasLeader && id !== 1n
        ? { ...lookingVote(CANDIDATES[1] as Candidate, round), state: id === 2n ? 'leading' : 'following' }
        : lookingVote(initialVote, round);
    attempt.record(`${formatCandidate(own)} starts: ${formatShortVote(vote)}`);
    return new ServerState({ id, initialVote, verifiers }, vote);
  });
  const links = INDEXES.flatMap(() => INDEXES.map(() => []));
  const system: System = { attempt, verifiers, servers, links, names: new Map(), faultsLeft: faults };
  for (const index of INDEXES) if (serverAt(system, index).vote.state === 'looking') broadcast(system, index);
  return system;
}

function enabledSteps(system: System): Step[] {
  const steps: Step[] = [];
  for (const server of INDEXES) {
    for (const from of INDEXES) {
      const { length } = system.links[linkIndex(from, server)] ?? [];
      for (let position = 0; position < length; position++) steps.push({ kind: 'deliver', from, to: server, position });
    }
    const { isWaiting, vote } = serverAt(system, server);
    if (isWaiting) steps.push({ kind: 'timer', server });
    if (system.faultsLeft > 0) steps.push({ kind: 'restart', server });
    if (system.faultsLeft > 0 && vote.state !== 'looking') steps.push({ kind: 'leave role', server });
  }
  return steps;
}

function apply(system: System, step: Step): void {
  const { attempt, links } = system;
  if (step.kind === 'deliver') {
    const { from, to, position } = step;
    const link = links[linkIndex(from, to)] ?? [];
    const { vote, text } = link[position] as Message;
    links[linkIndex(from, to)] = link.slice(position);
    // The head of the link may have been delivered already, but nothing after it has.
    if (position > 1) reach(SEARCH_SITUATIONS.lost);
    attempt.record(`server ${to + 1} receives from server ${from + 1}: ${text}`);
    const server = advance(system, to, { sender: serverAt(system, from).elector.id, vote });
    if (server.broadcasts) broadcast(system, to);
    if (server.replies) send(system, to, from);
  } else if (step.kind === 'timer') {
    attempt.record(`the finalize wait of server ${step.server + 1} ends`);
    advance(system, step.server, 'timer');
  } else {
    const { elector, vote } = serverAt(system, step.server);
    const isRestart = step.kind === 'restart';
    const round = isRestart ? 1n : vote.electionEpoch + 1n;
    attempt.record(`server ${elector.id} ${isRestart ? 'restarts' : 'leaves its role'}, and starts round ${round}`);
    if (isRestart && INDEXES.some((to) => links[linkIndex(step.server, to)]?.length)) reach(SEARCH_SITUATIONS.restart);
    system.servers[step.server] = new ServerState(elector, lookingVote(elector.initialVote, round));
    system.faultsLeft--;
    broadcast(system, step.server);
  }
}

function broadcast(system: System, from: number): void {
  for (const to of INDEXES) {
    if (to !== from && isVoter(system.verifiers, serverAt(system, to).elector.id)) send(system, from, to);
  }
}

function send(system: System, from: number, to: number): void {
  const { vote } = serverAt(system, from);
  const text = formatVote(vote);
  const link = system.links[linkIndex(from, to)] ?? [];
  if (link.at(-1)?.text !== text) system.links[linkIndex(from, to)] = [...link, { vote, text }];
}

/** Gives a server an input, and checks the invariants on its new state. */
function advance(system: System, index: number, input: Input): ServerState {
  const before = serverAt(system, index);
  const after = before.after(input);
  system.servers[index] = after;
  if (before.vote.state !== 'looking') return after;
  if (after.vote.state !== 'looking') {
    system.attempt.record(`  server ${index + 1} ends its election: ${formatShortVote(after.vote)}`);
    checkDecision(system, after, input);
  } else if (after.vote.electionEpoch !== before.vote.electionEpoch || after.vote.leader !== before.vote.leader) {
    system.attempt.record(`  server ${index + 1} changes its vote: ${formatShortVote(after.vote)}`);
    checkChange(system, before, after.vote);
  }
  return after;
}

function checkChange({ attempt }: System, { vote: old, isWaiting, elector }: ServerState, vote: Vote): void {
  const isLaterRound = vote.electionEpoch > old.electionEpoch;
  if (isLaterRound) reach(SEARCH_SITUATIONS.laterRound);
  else if (isWaiting) reach(SEARCH_SITUATIONS.betterDuringWait);
  const isProgress = isLaterRound
    ? isUpToDate(vote, elector.initialVote)
    : vote.electionEpoch === old.electionEpoch && isUpToDate(vote, old);
  if (isProgress) return;
  attempt.fail(
    'a vote is replaced only by a better one, or by one in a later round that is no worse than the server itself',
    `server ${elector.id} went from "${formatVote(old)}" to "${formatVote(vote)}"`,
  );
}

function checkDecision({ attempt, verifiers }: System, { elector, vote, received }: ServerState, input: Input): void {
  const { id } = elector;
  const { leader } = vote;
  const hasJoined = input !== 'timer' && input.vote.state !== 'looking';
  reach(hasJoined ? SEARCH_SITUATIONS.joined : SEARCH_SITUATIONS.elected);
  if (leader !== 2n) reach(SEARCH_SITUATIONS.secondBest);

  const noNewerLog = CANDIDATES.filter((other) => isUpToDate(vote, other)).map((other) => other.leader);
  attempt
    .safety('committed-writes-survive')
    .assert(
      isQuorum(verifiers, noNewerLog),
      'the leader is the most up-to-date server of a quorum',
      `server ${id} chose server ${leader}, which may lack a committed transaction`,
    );

  const latestVotes = (counts: (other: Vote) => boolean): Map<ServerId, Vote> =>
    new Map(received.filter((message) => counts(message.vote)).map((message) => [message.sender, message.vote]));
  const supportersIn = (votes: ReadonlyMap<ServerId, Vote>): ServerId[] =>
    [...votes].filter(([, other]) => other.leader === leader).map(([sender]) => sender);
  const inRound = supportersIn(latestVotes((other) => other.electionEpoch === vote.electionEpoch));
  const established = latestVotes((other) => other.state !== 'looking');
  // Joining another server too readily makes no second leader.
  attempt
    .safety(hasJoined && leader !== id ? undefined : 'quorums-intersect')
    .assert(
      isQuorum(verifiers, [id, ...inRound]) || (hasJoined && isQuorum(verifiers, supportersIn(established))),
      'a server ends its election only with a quorum of votes from one round, or of servers that have that leader',
      `server ${id} chose server ${leader} with the votes of {${[id, ...inRound].join(', ')}}`,
    );
  attempt.assert(
    !hasJoined || leader === id || established.get(leader)?.state === 'leading',
    'a server joins an existing leader only after that leader confirms it',
    `server ${id} follows server ${leader}, which has not told it that it leads`,
  );
}
