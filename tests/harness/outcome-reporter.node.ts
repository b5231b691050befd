/**
 * A Vitest reporter that saves a run's outcome, so that `npm test` can summarize the failures after all its later
 * steps.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule, TestSuite } from 'vitest/node';
import { projectPath } from '#tests/harness/project-files.node.js';

export const outcomeFile = process.env.ZOOWALK_OUTCOME_FILE ?? projectPath('coverage/outcome.json');

export interface VitestOutcome {
  readonly passed: number;
  readonly skipped: number;
  /** The skipped tests, by file and outermost skipped block. Those that need a peer are reported elsewhere. */
  readonly unsupported: readonly string[];
  /** The location and errors of each failed test, hook or file. */
  readonly failures: readonly string[];
}

export default class OutcomeReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const inState = (state: string) => tests.filter((test) => test.result().state === state);
    const failures = [
      ...inState('failed').map((test) => formatFailure(`${fileOf(test)} > ${test.fullName}`, test.result().errors)),
      // A failed hook or a file that cannot be loaded has no failing test, because its tests are skipped.
      ...modules.flatMap((module) =>
        [module, ...module.children.allSuites()]
          .filter((suite) => suite.errors().length > 0)
          .map((suite) => formatFailure(`${fileOf(suite)} > ${nameOf(suite)}`, suite.errors())),
      ),
      ...unhandledErrors.map((error) => formatFailure('outside any test', [error])),
    ];
    const outcome: VitestOutcome = {
      passed: inState('passed').length,
      skipped: inState('skipped').length + inState('pending').length,
      unsupported: [...new Set(inState('skipped').flatMap(describeUnsupported))],
      failures,
    };
    mkdirSync(dirname(outcomeFile), { recursive: true });
    writeFileSync(outcomeFile, `${JSON.stringify(outcome, null, 1)}\n`);
  }
}

const fileOf = (task: TestCase | TestSuite | TestModule): string =>
  task.type === 'module' ? task.relativeModuleId : task.module.relativeModuleId;

const nameOf = (suite: TestSuite | TestModule): string => (suite.type === 'module' ? 'the file' : suite.fullName);

function describeUnsupported(task: TestCase | TestSuite): string[] {
  const { parent } = task;
  if (parent.type === 'suite' && parent.options.mode === 'skip') return describeUnsupported(parent);
  const result = task.type === 'test' ? task.result() : null;
  const note = result?.state === 'skipped' ? result.note : undefined;
  // A test is also skipped if a hook before it fails.
  const isIntended = task.options.mode === 'skip' || note !== undefined;
  if (!isIntended || /: (excluded by ZOOWALK_SKIP_PEERS|.* not installed, )/.test(task.name)) return [];
  return [`${fileOf(task)} > ${task.fullName}${note === undefined ? '' : ` (${note})`}`];
}

function formatFailure(location: string, errors: readonly SerializedError[] = []): string {
  // The stack of a timeout does not contain its message, and the message of an assertion abbreviates large values.
  const details = errors.flatMap(({ stack, message, diff }) => [
    stack?.includes(message) ? stack : message,
    diff ?? [],
  ]);
  return [location, ...details.flat()].join('\n');
}
