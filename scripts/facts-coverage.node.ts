/** `npm run facts`: prints how many facts of each chapter the last test run proved. */
import { existsSync, readFileSync } from 'node:fs';
import { Command } from 'commander';
import { coverageFile, type FactsReport } from '#tests/harness/coverage-reporter.node.js';
import { type Fact, readExcludedFacts, readFacts } from '#tests/harness/facts.node.js';
import { type ChapterCoverage, coverageByChapter, formatCoverageTable } from '#tests/harness/facts-coverage.js';

new Command('npm run facts --')
  .description('Prints how many facts the last test run proved.')
  .option('--rows', 'also list the facts that are not proved', false)
  .argument('[chapters...]', 'only the chapters whose folder name contains one of these, such as 06')
  .action((filters: string[], options: { rows: boolean }) => print(filters, options.rows))
  .parse();

function print(filters: readonly string[], rows: boolean): void {
  const facts = readFacts();
  const report = readReport();
  const matchesFilter = (chapter: ChapterCoverage) =>
    filters.length === 0 || filters.some((part) => chapter.chapter.includes(part));
  const chapters = coverageByChapter(facts.values(), readExcludedFacts(), report.proofs).filter(matchesFilter);
  for (const line of formatCoverageTable(chapters)) console.log(line);
  if (rows) for (const chapter of chapters) printUnproved(chapter, facts);
  const provedButExcluded = chapters.flatMap(({ provedAfterAllIds }) => provedAfterAllIds);
  if (provedButExcluded.length > 0) console.log(`\nListed as excluded, but proved: ${provedButExcluded.join(', ')}`);
  console.log(`\nBased on the last test run (${report.testFiles} files).`);
}

function readReport(): FactsReport {
  if (!existsSync(coverageFile)) {
    console.error(`${coverageFile} does not exist: run npm run test:all first.`);
    process.exit(1);
  }
  return JSON.parse(readFileSync(coverageFile, 'utf8')) as FactsReport;
}

function printUnproved(chapter: ChapterCoverage, facts: ReadonlyMap<string, Fact>): void {
  if (chapter.unprovedIds.length === 0) return;
  console.log(`\n${chapter.chapter}`);
  for (const id of chapter.unprovedIds) {
    const { text = '', since = '' } = facts.get(id) ?? {};
    console.log(`  ${id.padEnd(7)}${since === '' ? '' : `(${since}) `}${text}`);
  }
}
