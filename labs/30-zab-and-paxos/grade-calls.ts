/**
 * The randomized check of lab 30: one server receives messages in random order, with a slow disk, timers and crashes.
 * The contract leaves rounds and delays open, so the monitor judges each step, and no result is compared.
 */
import type { AcceptedProposal, PaxosEntry } from '#30-zab-and-paxos/paxos-messages.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { serverNames } from './grade-harness.js';
import { MonitoredServer } from './grade-monitor.js';
import { BALLOT_STRIDE } from './grade-proposer-rules.js';

type PaxosModule = typeof import('#30-zab-and-paxos/single-decree.js');

type Action =
  | 'prepare'
  | 'accept'
  | 'own request'
  | 'disk'
  | 'crash'
  | 'propose'
  | 'wait'
  | 'refuse'
  | 'chosen'
  | 'promise'
  | 'accepted';

const times = <const T>(count: number, item: T): T[] => Array.from({ length: count }, () => item);

const OTHER_EVENTS: readonly Action[] = ['prepare', 'accept', 'own request', 'crash', 'propose', 'refuse', 'chosen'];

/** A sequence uses the gaps up to its own, so the earliest gap with a failing sequence is the faulty one. */
const ACTIONS = {
  '30.1': [...times(4, 'prepare'), 'disk', 'crash'],
  '30.2': [...times(3, 'prepare'), ...times(4, 'accept'), 'disk', 'crash'],
  '30.3': [...OTHER_EVENTS, 'own request', 'refuse', ...times(3, 'propose'), ...times(4, 'wait')],
  '30.4': [...OTHER_EVENTS, ...times(4, 'wait'), ...times(30, 'promise')],
  '30.5': [...OTHER_EVENTS, ...times(4, 'wait'), ...times(20, 'promise'), ...times(24, 'accepted')],
} satisfies Record<string, readonly Action[]>;
type Gap = keyof typeof ACTIONS;

interface Config {
  readonly gap: Gap;
  readonly name: string;
  readonly servers: readonly string[];
}

const ENSEMBLES: readonly Omit<Config, 'gap'>[] = [
  { name: 'zoo2', servers: serverNames(3) },
  { name: 'zoo1', servers: serverNames(4) },
  { name: 'zoo5', servers: serverNames(5) },
  { name: 'zoo1', servers: ['zoo2', 'zoo1'] },
  { name: 'zoo4', servers: ['zoo4', 'zoo7', 'zoo1', 'zoo9', 'zoo2'] },
  { name: 'zoo3', servers: serverNames(6) },
];

const CONFIGURATIONS: readonly Config[] = [
  ...ENSEMBLES.flatMap((ensemble) => (Object.keys(ACTIONS) as Gap[]).map((gap) => ({ gap, ...ensemble }))),
  { gap: '30.3', name: 'zoo10', servers: serverNames(11) },
  { gap: '30.5', name: 'zoo1', servers: serverNames(1) },
];

/** Rounds 9 and 10 sort differently as text. */
const ROUNDS = [1, 1, 2, 2, 9, 10];
const MAX_ROUND = Math.max(...ROUNDS);
const VALUES = ['w1 leads', 'w1 leads', 'w2 leads', 'w2 leads', ''];
const OWN_VALUES = ['w3 leads', 'w4 leads', 'w1 leads', ''];

/** The attempt that a reply is for. A crash resets `highestBallot`, so a late reply can have a higher ballot. */
type Target = 'previous' | 'before a crash' | 'current';
const TARGETS: readonly Target[] = ['previous', 'previous', 'before a crash', ...times(11, 'current')];

interface Step {
  readonly gap: Gap;
  readonly action: Action;
  readonly from: string;
  /** A ballot of some server: the request's, the reported one, or the one that a refusal names. */
  readonly ballot: number;
  readonly value: string;
  readonly hasAccepted: boolean;
  readonly target: Target;
  /** How many pending writes complete afterward. */
  readonly writes: number;
  readonly waitMs: number;
  readonly randomFraction: number;
}

interface State {
  readonly server: MonitoredServer;
  /** A ballot has one value, which the first step that needs it picks. */
  readonly values: Map<number, string>;
  /** What each server reported for each ballot, so that a duplicate is identical. */
  readonly reports: Map<string, AcceptedProposal | null>;
}

export const PAXOS_COMPARISON: ComparisonSpec<PaxosModule, State, Step, Config> = {
  configurations: CONFIGURATIONS,
  sequences: 960,
  maxSteps: 30,
  setup: ({ SingleDecreePaxos: type }, attempt, { gap, name, servers }) => {
    const server = new MonitoredServer(attempt, { name, servers, type, log: initialLog(gap, name) });
    return { server, values: new Map(), reports: new Map() };
  },
  generate,
  gapOf: ({ gap }) => gap,
  async apply(state, step) {
    state.server.harness.randomFraction = step.randomFraction;
    await perform(state, step);
    await state.server.completeWrites(step.writes);
  },
};

function initialLog(gap: Gap, name: string): PaxosEntry[] {
  // A promise can report only a ballot below the proposer's, so the proposer starts above all of `ROUNDS`.
  if (gap >= '30.4') return [{ kind: 'promise', ballot: BALLOT_STRIDE * (MAX_ROUND + 1) + 1 }];
  // Without `onAccept`, only the log can give `onPrepare` a proposal to report.
  return gap === '30.1' && name !== 'zoo1' ? [{ kind: 'accept', ballot: 101, value: 'w1 leads' }] : [];
}

function generate(random: SeededRandom, index: number, { gap, name, servers }: Config): Step {
  const action = index === 0 && gap >= '30.3' ? 'propose' : oneOf<Action>(random, ACTIONS[gap]);
  const others = servers.filter((server) => server !== name);
  const owner = oneOf(random, others.length > 0 ? others : servers);
  const isRequest = action === 'prepare' || action === 'accept';
  // Acceptors refuse ever more of the ballots, so later steps use higher rounds.
  const offset =
    (isRequest ? 10 * Math.floor(index / 8) : 0) + (gap >= '30.4' && action !== 'promise' ? MAX_ROUND + 1 : 0);
  const round = oneOf(random, ROUNDS) + offset;
  return {
    gap,
    action: isRequest && others.length === 0 ? 'own request' : action,
    from: isRequest ? owner : oneOf(random, servers),
    ballot: BALLOT_STRIDE * round + servers.indexOf(owner) + 1,
    value: oneOf(random, action === 'propose' ? OWN_VALUES : VALUES),
    hasAccepted: others.length > 0 && random.integer(4) > 0,
    target: oneOf(random, TARGETS),
    writes: action === 'disk' ? 3 : oneOf(random, [0, 0, 1, 3]),
    waitMs: oneOf(random, [30, 49, 100]),
    randomFraction: oneOf(random, [0, 0.5, 1]),
  };
}

async function perform({ server, values, reports }: State, step: Step): Promise<void> {
  const { action, from, ballot, hasAccepted, target } = step;
  const value = values.get(ballot) ?? step.value;
  if (action === 'accept' || action === 'promise') values.set(ballot, value);
  const { proposer, harness } = server;
  if (action === 'prepare') return server.deliver(from, { kind: 'prepare', ballot });
  if (action === 'accept') return server.deliver(from, { kind: 'accept', ballot, value });
  if (action === 'own request') return deliverOwnRequest(server, values);
  if (action === 'crash') return server.crashAndRestart();
  if (action === 'propose') return server.propose(step.value);
  if (action === 'wait') return server.advanceTime(step.waitMs);
  if (action === 'chosen') return server.deliver(from, { kind: 'chosen', value: proposer.chosen ?? value });
  if (action === 'disk' || server.ballot === 0) return;
  const replyTo = {
    previous: proposer.previousBallot ?? server.ballot,
    'before a crash': server.ballot + BALLOT_STRIDE,
    current: server.ballot,
  }[target];
  if (action === 'accepted') return server.deliver(from, { kind: 'accepted', ballot: replyTo });
  if (action === 'refuse' && from !== harness.name && ballot > replyTo)
    return server.deliver(from, { kind: 'refuse', ballot: replyTo, promised: ballot });
  if (action !== 'promise') return;
  const key = `${from} ${replyTo}`;
  if (!reports.has(key)) reports.set(key, hasAccepted && ballot < replyTo ? { ballot, value } : null);
  return server.deliver(from, { kind: 'promise', ballot: replyTo, accepted: reports.get(key) ?? null });
}

async function deliverOwnRequest(server: MonitoredServer, values: Map<number, string>): Promise<void> {
  const request = server.ownRequest;
  if (request === null) return;
  if (request.kind === 'accept') {
    // The invented promises can give a ballot that is reused after a crash a second value. Real ones cannot.
    if ((values.get(request.ballot) ?? request.value) !== request.value) return;
    values.set(request.ballot, request.value);
  }
  await server.deliver(server.harness.name, request);
}
