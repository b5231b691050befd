/**
 * The differential check of lab 23: list updates, calls with every kind of result, and elapsed time, in random order.
 */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { type Ending, instance, type MembersModule, MembersUnderTest, REST_MS } from './grade-members.js';

const GAPS = { update: '23.1', wait: '23.1', next: '23.2', ask: '23.3', end: '23.3' } as const;
/** Repeated entries are picked more often. */
const WHAT = ['update', 'wait', 'wait', 'next', 'ask', 'ask', 'ask', 'end', 'end', 'end'] as const;
const IDS = ['w1', 'w2', 'w3'];
const ENDINGS: readonly Ending[] = ['succeeds', 'succeeds', 'fails', 'fails', 'is aborted'];

interface Step {
  readonly what: keyof typeof GAPS;
  /** The state of each worker in the new list. */
  readonly list: readonly ('listed' | 'absent' | 'not enabled' | 'restarted' | 'with new data')[];
  readonly ms: number;
  readonly id: string;
  readonly how: Ending;
  /** The index of the call to end, oldest first. */
  readonly which: number;
}

const HOW = ['listed', 'listed', 'listed', 'absent', 'absent', 'not enabled', 'restarted', 'with new data'] as const;

export const MEMBERS_GAME: ComparisonSpec<MembersModule, MembersUnderTest, Step> = {
  setup: (module, attempt) => new MembersUnderTest(attempt, module),
  generate: (random, index) => ({
    what: index === 0 ? 'update' : oneOf(random, WHAT),
    list: IDS.map(() => oneOf(random, HOW)),
    ms: oneOf(random, [1, REST_MS - 1, REST_MS]),
    id: oneOf(random, IDS),
    how: oneOf(random, ENDINGS),
    which: random.integer(3),
  }),
  gapOf: ({ what }) => GAPS[what],
  apply: (table, step) => play(table, step),
  observe: (table) => ({ members: table.states }),
  simplify: simplifyToward<Step>({ list: ['listed', 'absent', 'absent'], ms: 1, id: 'w1', how: 'fails', which: 0 }),
};

async function play(table: MembersUnderTest, { what, list, ms, id, how, which }: Step): Promise<unknown> {
  switch (what) {
    case 'update':
      return table.update(
        ...list.flatMap((state, index) => {
          if (state === 'absent') return [];
          const changes = {
            enabled: state !== 'not enabled',
            registeredMs: state === 'restarted' ? 2 : 1,
            payload: state === 'with new data' ? 'new' : null,
          };
          return instance(IDS[index] as string, changes);
        }),
      );
    case 'wait':
      return table.wait(ms);
    case 'next':
      return table.candidates(id);
    case 'ask':
      return table.ask(id);
    case 'end':
      return table.end(how, which);
  }
}
