/** Everything that a server can hear, in any order, with a slow disk and with crashes. */
import { type Game, oneOf } from '../runner/checks/comparison.js';
import { Desk } from './grade-desk.js';

type PaxosModule = typeof import('#30-zab-and-paxos/single-decree.js');

const GAPS = {
  prepare: '30.1',
  crash: '30.1',
  accept: '30.2',
  begin: '30.3',
  'hears what was chosen': '30.3',
  hearPromise: '30.4',
  hearAccepted: '30.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const BALLOTS = [101, 103, 201, 203, 303];
interface Step {
  readonly call: keyof typeof GAPS;
  readonly from: string;
  readonly ballot: number;
  /** Whether an answer is to its last attempt, and not to the one before. */
  readonly isToLast: boolean;
  /** In this ballot the other one has accepted something; 0: nothing. */
  readonly accepted: number;
}

export const PAXOS_GAME: Game<PaxosModule, Desk, Step> = {
  begin: ({ SingleDecree }, attempt) => new Desk(attempt, SingleDecree),
  draw: (random) => ({
    call: oneOf(random, CALLS),
    from: oneOf(random, ['zoo1', 'zoo2', 'zoo3']),
    ballot: oneOf(random, BALLOTS),
    isToLast: random.integer(4) > 0,
    accepted: oneOf(random, [0, 101, 203]),
  }),
  gapOf: ({ call }) => GAPS[call],
  async play(desk, { call, from, ballot, isToLast, accepted }) {
    const server = desk.party;
    const own = desk.ballot - (isToLast ? 0 : 100);
    if (call === 'crash') desk.crashes();
    else if (call === 'prepare') desk.begins(server.prepare(from, ballot));
    else if (call === 'accept') desk.begins(server.accept(from, ballot, `value of ${ballot}`));
    else if (call === 'begin') server.propose('a wish');
    else if (call === 'hears what was chosen') server.receive(from, { kind: 'chosen', value: 'a value' });
    else if (call === 'hearAccepted') server.hearAccepted(from, own);
    else server.hearPromise(from, own, accepted === 0 ? null : { ballot: accepted, value: `value of ${accepted}` });
    await desk.writes();
    const said = desk.take().filter((event) => !event.startsWith('keeps'));
    for (const event of said) desk.ballot = Number(/^says PREPARE (\d+) /.exec(event)?.[1] ?? desk.ballot);
    return said.sort();
  },
};
