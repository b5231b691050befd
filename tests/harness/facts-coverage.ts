/** Aggregates the proofs of individual tests into a per-chapter fact coverage table. */
import { formatTable } from '#runtime/table.js';
import type { ExcludedFact, Fact } from '#tests/harness/facts.node.js';

/** One fact proved by one passing test. */
export interface Proof {
  readonly id: string;
  /** `apache`, `zoowalk`, or null for a unit test, which counts for Zoowalk. */
  readonly server: string | null;
  /** The test file, relative to the project root. */
  readonly file: string;
  /** The full name of the test. */
  readonly test: string;
}

export interface ChapterCoverage {
  readonly chapter: string;
  readonly rows: number;
  readonly provedHere: number;
  readonly provedAgainstApache: number;
  /** The number of excluded facts that no Zoowalk test proved. */
  readonly leftOut: number;
  /** Facts that are neither excluded nor proved by a Zoowalk test. */
  readonly unprovedIds: readonly string[];
  /** Facts that are listed as excluded but were proved. */
  readonly provedAfterAllIds: readonly string[];
}

export function coverageByChapter(
  facts: Iterable<Fact>,
  leftOut: Iterable<ExcludedFact>,
  proofs: Iterable<Proof>,
): ChapterCoverage[] {
  const excludedIds = new Set([...leftOut].map(({ id }) => id));
  const provedIds = new Set<string>();
  const apache = new Set<string>();
  for (const proof of proofs) (proof.server === 'apache' ? apache : provedIds).add(proof.id);
  const chapters = new Map<string, Fact[]>();
  for (const fact of facts) {
    const rows = chapters.get(fact.chapter) ?? [];
    rows.push(fact);
    chapters.set(fact.chapter, rows);
  }
  return [...chapters].map(([chapter, rows]) => ({
    chapter,
    rows: rows.length,
    provedHere: rows.filter((fact) => provedIds.has(fact.id)).length,
    provedAgainstApache: rows.filter((fact) => apache.has(fact.id)).length,
    leftOut: rows.filter(({ id }) => excludedIds.has(id) && !provedIds.has(id)).length,
    unprovedIds: rows.filter(({ id }) => !provedIds.has(id) && !excludedIds.has(id)).map(({ id }) => id),
    provedAfterAllIds: rows.filter(({ id }) => provedIds.has(id) && excludedIds.has(id)).map(({ id }) => id),
  }));
}

/** Formats the table as lines, ending with a row of totals. */
export function formatCoverageTable(chapters: readonly ChapterCoverage[]): string[] {
  const columns = Object.values(COUNTS);
  const rows = chapters.map((each) => [each.chapter, ...columns.map((count) => count(each))]);
  const totals = columns.map((count) => chapters.reduce((total, each) => total + count(each), 0));
  return formatTable([['chapter', ...Object.keys(COUNTS)], ...rows, ['all', ...totals]], { align: ['left', 'right'] });
}

const COUNTS: Readonly<Record<string, (chapter: ChapterCoverage) => number>> = {
  rows: ({ rows }) => rows,
  proved: ({ provedHere }) => provedHere,
  '+ Apache': ({ provedAgainstApache }) => provedAgainstApache,
  excluded: ({ leftOut }) => leftOut,
  open: ({ unprovedIds }) => unprovedIds.length,
};
