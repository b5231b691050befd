/** The differential check of lab 30: a server receives messages in random order, with a slow disk and crashes. */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { PaxosHarness } from './grade-harness.js';

type PaxosModule = typeof import('#30-zab-and-paxos/single-decree.js');

const GAPS = {
  prepare: '30.1',
  crash: '30.1',
  accept: '30.2',
  begin: '30.3',
  'learns the chosen value': '30.3',
  onPromise: '30.4',
  onAccepted: '30.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const BALLOTS = [101, 103, 201, 203, 303];
interface Step {
  readonly call: keyof typeof GAPS;
  readonly from: string;
  readonly ballot: number;
  /** Whether a reply is for the server's latest attempt or for the one before. */
  readonly isForLatestAttempt: boolean;
  /** The ballot in which the sender has accepted a value, or 0 if it has accepted none. */
  readonly accepted: number;
}

export const PAXOS_COMPARISON: ComparisonSpec<PaxosModule, PaxosHarness, Step> = {
  setup: ({ SingleDecreePaxos }, attempt) => new PaxosHarness(attempt, SingleDecreePaxos),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    from: oneOf(random, ['zoo1', 'zoo2', 'zoo3']),
    ballot: oneOf(random, BALLOTS),
    isForLatestAttempt: random.integer(4) > 0,
    accepted: oneOf(random, [0, 101, 203]),
  }),
  gapOf: ({ call }) => GAPS[call],
  async apply(harness, { call, from, ballot, isForLatestAttempt, accepted }) {
    const server = harness.participant;
    const attemptBallot = harness.ballot - (isForLatestAttempt ? 0 : 100);
    if (call === 'crash') harness.crashAndRestart();
    else if (call === 'prepare') harness.track(server.onPrepare(from, ballot));
    else if (call === 'accept') harness.track(server.onAccept(from, ballot, `value of ${ballot}`));
    else if (call === 'begin') server.propose('a wish');
    else if (call === 'learns the chosen value') server.receive(from, { kind: 'chosen', value: 'a value' });
    else if (call === 'onAccepted') server.onAccepted(from, attemptBallot);
    else
      server.onPromise(
        from,
        attemptBallot,
        accepted === 0 ? null : { ballot: accepted, value: `value of ${accepted}` },
      );
    await harness.flushDisk();
    const sent = harness.drainEvents().filter((event) => !event.startsWith('logs'));
    for (const event of sent) harness.ballot = Number(/^sends PREPARE (\d+) /.exec(event)?.[1] ?? harness.ballot);
    return sent.sort();
  },
};
