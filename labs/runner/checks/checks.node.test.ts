/** The host and the list of checks are global. Importing a `.node` module gives this file a process of its own. */
import { expect, test } from 'vitest';
import { createNodeHost } from '../sandbox/node-host.node.js';
import { ALL_CHECKS } from '../sandbox/protocol.js';
import { RunCollector } from '../sandbox/run-collector.js';
import { buildStep, runChecks, unit } from './checks.js';
import { setHost } from './host.js';

const text = { name: '', invariant: '' };
unit({ ...text, gap: '33.1' }, () => {});
buildStep(text, async (attempt) => attempt.fail('progress', 'a stall'));
buildStep(text, async (attempt) => attempt.safety('one-leader').fail('one leader', 'two'));
buildStep(text, async () => {});

async function outcomes(keepGoing: boolean) {
  const collector = new RunCollector();
  const host = createNodeHost({ gradeFile: '', referenceFile: '', learnerFile: '' }, { ...ALL_CHECKS, keepGoing });
  setHost({ ...host, emit: (event) => collector.add(event) });
  await runChecks();
  return collector.finish(null).checks.map(({ id, state, failure }) => `${id} ${failure?.violated ?? state}`);
}

test("a learner's run ends at the first step that fails", async () => {
  expect(await outcomes(false)).toEqual(['t1 failed', 't2 not run', 't3 not run', 'u1 not run']);
});

test("a teacher's run continues through the steps until one is unsafe, and has all graded checks", async () => {
  expect(await outcomes(true)).toEqual(['t1 failed', 't2 one-leader', 't3 not run', 'u1 passed']);
});
