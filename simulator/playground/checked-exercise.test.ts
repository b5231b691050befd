import { expect, test } from 'vitest';
import { CheckedExercise } from '#simulator/playground/checked-exercise.js';
import { NEW_RUN, parseAction } from '#simulator/playground/playground-link.js';

const typed = (lines: readonly string[]) => lines.map((line) => parseAction(`type ${line}`));

const [CREATE, WATCH, DELETE] = ['w1 create -e /leader w1', 'w2 get -w /leader', 'w1 delete /leader'] as const;
const STEPS = [CREATE, WATCH, DELETE, CREATE, DELETE];
const PERSISTENT =
  'The znode /leader should be ephemeral (owned by w1) with the data "w1", but it is persistent with the data "w1".';
const REARMED = 'The watch of w2 on /leader should be absent, but it is set.';

test.each([
  ['the steps', STEPS, 5, null],
  ['other words with the same result', ['w1 create "/leader" w1 -e'], 1, null],
  ['a typo, a read and other znodes in between', ['w1 creat /leader', 'w2 ls /', 'w2 create /mine', ...STEPS], 5, null],
  ['a missing flag', ['w1 create /leader w1'], 0, PERSISTENT],
  ['the steps after it', ['w1 create /leader w1', CREATE, WATCH], 0, expect.stringContaining('but it is persistent')],
  ['its repair', ['w1 create /leader w1', DELETE, CREATE], 1, null],
  ['the other shell', ['w2 create -e /leader w1'], 0, expect.stringContaining('but it is ephemeral (owned by w2)')],
  ['a read without a watch', [CREATE, 'w2 get /leader'], 1, null],
  ['a watch that is set again', [...STEPS.slice(0, 4), WATCH], 4, REARMED],
  [
    'its notification, and then a silent command',
    [...STEPS.slice(0, 4), WATCH, DELETE, 'w1 printwatches on'],
    4,
    'The notification for w2 should be absent, but it is NodeDeleted.',
  ],
])('%s', async (_, lines, taken, difference) => {
  const exercise = await CheckedExercise.open({ ...NEW_RUN, servers: 1 }, typed(STEPS));
  for (const action of typed(lines)) await exercise.act(action);
  expect(exercise.progress).toEqual({ taken, difference });
});
