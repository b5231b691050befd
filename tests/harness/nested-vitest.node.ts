/** Runs a nested Vitest on one test file's source, to test how our helpers and reporters handle failures. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import type { FactsReport } from '#tests/harness/coverage-reporter.node.js';
import type { VitestOutcome } from '#tests/harness/outcome-reporter.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

export interface NestedResult {
  /** Each test's full name and status, from Vitest's JSON report. */
  readonly tests: readonly { readonly fullName: string; readonly status: string }[];
  readonly stdout: string;
  /** The coverage reporter's output. */
  readonly facts: FactsReport;
  /** The outcome reporter's output. */
  readonly outcome: VitestOutcome;
}

export async function runVitestOn(testFile: string, env: Readonly<Record<string, string>>): Promise<NestedResult> {
  // The directory must be inside the project for `#tests` imports to resolve.
  mkdirSync(projectPath('.scratch'), { recursive: true });
  const directory = mkdtempSync(projectPath('.scratch', 'vitest-'));
  try {
    const config = join(directory, 'vitest.config.ts');
    writeFileSync(
      config,
      `export default ${JSON.stringify({ root: projectPath(), test: { include: [`.scratch/${basename(directory)}/*.test.ts`] } })};`,
    );
    writeFileSync(join(directory, 'sample.test.ts'), testFile);
    const factsFile = join(directory, 'facts.json');
    const outcomeFile = join(directory, 'outcome.json');
    const reportFile = join(directory, 'report.json');
    const { stdout } = await runProgram(
      process.execPath,
      [
        projectPath('node_modules', 'vitest', 'vitest.mjs'),
        'run',
        `--config=${config}`,
        `--reporter=${projectPath('tests', 'harness', 'coverage-reporter.node.ts')}`,
        `--reporter=${projectPath('tests', 'harness', 'outcome-reporter.node.ts')}`,
        '--reporter=json',
        `--outputFile.json=${reportFile}`,
      ],
      {
        cwd: projectPath(),
        env: {
          ZOOWALK_SKIP_PEERS: '',
          ZOOWALK_SERVERS: 'zoowalk,apache',
          ZOOWALK_FACTS_FILE: factsFile,
          ZOOWALK_OUTCOME_FILE: outcomeFile,
          ...env,
        },
      },
    );
    const report = JSON.parse(readFileSync(reportFile, 'utf8')) as VitestJson;
    return {
      tests: report.testResults.flatMap((file) => file.assertionResults),
      stdout,
      facts: JSON.parse(readFileSync(factsFile, 'utf8')) as FactsReport,
      outcome: JSON.parse(readFileSync(outcomeFile, 'utf8')) as VitestOutcome,
    };
  } finally {
    removeTree(directory);
  }
}

interface VitestJson {
  readonly testResults: readonly { readonly assertionResults: NestedResult['tests'] }[];
}
