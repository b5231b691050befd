/**
 * A Vitest reporter that writes the facts proved by passing tests to `coverage/facts.json` (or ZOOWALK_FACTS_FILE). At
 * the end it lists missing third-party programs and, with ZOOWALK_FACTS=1, prints the fact coverage table.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import type { Reporter, TestCase } from 'vitest/node';
import { readExcludedFacts, readFacts } from '#tests/harness/facts.node.js';
import { coverageByChapter, formatCoverageTable, type Proof } from '#tests/harness/facts-coverage.js';
import { projectPath } from '#tests/harness/project-files.node.js';
// Imported for its augmentation of Vitest's TaskMeta.
import type {} from '#tests/harness/proves.js';
import { missingPeersMessage } from '#tests/peers/peers.node.js';

export const coverageFile = process.env.ZOOWALK_FACTS_FILE ?? projectPath('coverage', 'facts.json');

/** The contents of `coverage/facts.json`: the last run's proofs and its number of test files. */
export interface FactsReport {
  readonly testFiles: number;
  readonly proofs: readonly Proof[];
}

export default class FactsCoverageReporter implements Reporter {
  private proofs: Proof[] = [];
  private readonly testFiles = new Set<string>();

  onTestRunStart(): void {
    this.proofs = [];
    this.testFiles.clear();
  }

  onTestCaseResult(test: TestCase): void {
    const file = relative(projectPath(), test.module.moduleId);
    this.testFiles.add(file);
    if (test.result().state !== 'passed') return;
    const { proves, server = null } = test.meta();
    for (const id of new Set(proves)) this.proofs.push({ id, server, file, test: test.fullName });
  }

  onTestRunEnd(): void {
    this.proofs.sort((a, b) => compare(a.id, b.id) || compare(a.file, b.file) || compare(a.test, b.test));
    const report: FactsReport = { testFiles: this.testFiles.size, proofs: this.proofs };
    mkdirSync(dirname(coverageFile), { recursive: true });
    writeFileSync(coverageFile, `${JSON.stringify(report, null, 1)}\n`);
    const missing = missingPeersMessage();
    if (missing) console.log(`\n${missing}`);
    if (process.env.ZOOWALK_FACTS) {
      console.log('');
      for (const line of formatCoverageTable(coverageByChapter(readFacts().values(), readExcludedFacts(), this.proofs)))
        console.log(line);
    }
  }
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
