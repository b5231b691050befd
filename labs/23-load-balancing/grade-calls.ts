/** Lists that change, calls that end in all ways, and time that passes, in any order. */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { type Ending, instance, type MembersModule, MembersUnderTest, REST_MS } from './grade-members.js';

const GAPS = { update: '23.1', wait: '23.1', next: '23.2', ask: '23.3', end: '23.3' } as const;
/** What happens most stands there more than once. */
const WHAT = ['update', 'wait', 'wait', 'next', 'ask', 'ask', 'ask', 'end', 'end', 'end'] as const;
const IDS = ['w1', 'w2', 'w3'];
const ENDINGS: readonly Ending[] = ['answers', 'answers', 'fails', 'fails', 'is given up'];

interface Step {
  readonly what: keyof typeof GAPS;
  /** The list: of each worker, whether it is there, and how. */
  readonly list: readonly ('there' | 'there' | 'away' | 'not enabled' | 'started again' | 'with new data')[];
  readonly ms: number;
  readonly id: string;
  readonly how: Ending;
  /** Which call ends, counted from the oldest. */
  readonly which: number;
}

const HOW = ['there', 'there', 'there', 'away', 'away', 'not enabled', 'started again', 'with new data'] as const;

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
  simplify: simplifyToward<Step>({ list: ['there', 'away', 'away'], ms: 1, id: 'w1', how: 'fails', which: 0 }),
};

async function play(table: MembersUnderTest, { what, list, ms, id, how, which }: Step): Promise<unknown> {
  switch (what) {
    case 'update':
      return table.update(
        ...list.flatMap((state, index) => {
          if (state === 'away') return [];
          const changes = {
            enabled: state !== 'not enabled',
            registeredMs: state === 'started again' ? 2 : 1,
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
