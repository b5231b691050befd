/** Tests the code that a lab's worker runs, without a browser: it must agree with `npm run lab` on every lab. */
import { describe, expect, test } from 'vitest';
import { firstFailure } from '../../labs/runner/grading/result.js';
import { hasSlowStarter } from '../../labs/runner/manifest.js';
import { unpackRecording } from '../../labs/runner/player/recording.js';
import { findLab, type Lab, loadLabs, projectWorkspace, readText } from '../../labs/runner/project.node.js';
import type { CheckSelection } from '../../labs/runner/sandbox/protocol.js';
import { RunCollector } from '../../labs/runner/sandbox/run-collector.js';
import { readWrongAnswers } from '../../labs/runner/verify/known-answers.node.js';
import { isExhaustive } from '../../tests/harness/test-seed.node.js';
import { compileLibrary } from '../generate/lab-library.js';
import { type LabData, labData } from '../plugins/lab-editor.js';
import { LabRuntime } from '../src/lab/runtime/lab-runtime.js';

const library = await compileLibrary();
const labs = await loadLabs();

// A starter or a wrong answer can cause an unhandled rejection. In the browser, the worker handles that.
process.on('unhandledRejection', () => {});

const pages = await Promise.all(labs.map(({ folder }) => labData(folder)));
const dataOf = (lab: Lab) => pages[labs.indexOf(lab)] as LabData;
const runtimeFor = (lab: Lab, source: string) =>
  new LabRuntime({ library: { ...library.shared, ...library.labs.get(lab.folder) }, lab: dataOf(lab), source });
const referenceOf = (lab: Lab) => readText(projectWorkspace.referenceFile(lab));

async function grade(lab: Lab, source: string, selection: Partial<CheckSelection> = {}) {
  const collector = new RunCollector();
  await runtimeFor(lab, source).grade((event) => collector.add(event), selection);
  return collector.finish(null);
}

/** `labs:verify` grades every reference. These stand for Buffer, a standalone server, an election and a small protocol. */
const SAMPLE = ['04', '11', '15', '28'].map((number) => findLab(labs, number));

test.each(labs)(
  'the starter of lab $number fails only at a line that throws, or else on a budget with a timeline',
  async (lab) => {
    const { starter } = dataOf(lab);
    const run = await grade(lab, starter, { slowChecks: hasSlowStarter(lab.manifest) ? ['m1'] : null });
    if (hasSlowStarter(lab.manifest)) {
      expect(firstFailure(run)).toMatchObject({ id: 'm1', timeline: { lanes: expect.any(Array) } });
      return;
    }
    expect(run.checks.filter(({ state }) => state === 'failed')).toEqual([]);
    const { place } = firstFailure(run)?.failure ?? {};
    expect(starter.split('\n')[(place?.line ?? 0) - 1]).toContain('throw new Error(');
  },
);

describe.each(isExhaustive ? labs : SAMPLE)('lab $number', (lab) => {
  const { starter, simulations } = dataOf(lab);

  test('the reference passes the unit checks and the first simulated check', async () => {
    const { checks } = await grade(lab, starter, { only: [] });
    const only = checks.filter(({ id, layer }) => layer === 'unit' || id === 's1').map(({ id }) => id);
    const run = await grade(lab, referenceOf(lab), { only, seeds: [1] });
    expect(run.checks.filter(({ state }) => state === 'passed').map(({ id }) => id)).toEqual(only);
  });

  test('the wrong answers that a unit check catches get the same message as on the command line', async () => {
    const answers = readWrongAnswers(projectWorkspace, lab).filter(
      ({ caughtBy, message }) => caughtBy.startsWith('u') && !/never returns|MB of memory/.test(message),
    );
    for (const { name, text, caughtBy, message } of isExhaustive ? answers : answers.slice(0, 1)) {
      const run = await grade(lab, text, { only: [caughtBy] });
      // The browser's Buffer words its range errors differently.
      const expected = /out of range|outside buffer bounds/.test(message) ? 'RangeError' : message;
      expect.soft(firstFailure(run)?.failure?.summary ?? '', name).toContain(expected);
    }
  });

  test.each(simulations)("the simulation $scenario runs the student's file", async ({ scenario, flag }) => {
    const request = { id: 1, kind: 'run', world: flag ?? 'server', scenario, options: { seed: 7 } } as const;
    const withReference = await runtimeFor(lab, referenceOf(lab)).simulate(request);
    expect(withReference).toMatchObject({ kind: 'run' });
    const withStarter = await runtimeFor(lab, starter).simulate(request);
    const shown = withStarter.kind === 'run' ? `${withStarter.run.outcome}\n${withStarter.run.text}` : withStarter;
    expect(JSON.stringify(shown)).toContain('is not written yet');
  });
});

test.each([
  ['a standalone server', '11', 'replicas'],
  ['an election', '15', 'votes'],
  ['an ensemble', '17', 'logs'],
  ['a small protocol', '28', 'servers'],
])('recording %s for the player captures its state, and changes no step', async (_, number, view) => {
  const lab = findLab(labs, number);
  const selection = { only: ['s1'], seeds: [1], isReplay: true };
  const traceOf = async (isRecorded: boolean) =>
    (await grade(lab, referenceOf(lab), { ...selection, isRecorded })).checks.find(({ id }) => id === 's1')?.trace;
  const [plain, { recording = '', ...recorded } = {}] = [await traceOf(false), await traceOf(true)];
  expect(recorded).toEqual(plain);
  const { steps, calls } = unpackRecording(recording);
  expect(steps).toHaveLength(plain?.diagram.length ?? 0);
  expect(steps.at(-1)?.state).toHaveProperty(view);
  expect(steps.at(-1)?.state.servers.length).toBeGreaterThan(0);
  expect(calls.length).toBeGreaterThan(0);
});

describe('a file that cannot be loaded', () => {
  const lab = findLab(labs, '11');

  test.each([
    ['a syntax error', '\n\nexport const x = (;', /^SyntaxError: Unexpected token/, 3],
    ['an exception', '\nnull.x;', /^TypeError/, 2],
    ['a Node.js module', "import { readFileSync } from 'node:fs';\nreadFileSync('x');", /cannot import 'node:fs'/, 1],
    ['a path to the reference', "export * from 'chapters/11-session-buckets/expiry-queue.js';", /cannot import/, 1],
  ])('is reported with its line: %s', async (_, source, summary, line) => {
    const { loadFailure } = await grade(lab, source);
    expect(loadFailure).toMatchObject({ summary: expect.stringMatching(summary), place: { line } });
  });
});
