/** The grades of a class: the rows of grades.csv and grades.json, and a summary for the teacher. */

import type { CheckResult } from '../grading/result.js';
import type { SafetyInvariant } from '../grading/safety.js';
import { formatCsvLine } from './csv.js';
import { ORIGIN_COLUMNS, type Origin, originCells } from './origin.js';
import type { Similarity } from './similarity.js';

export interface GradeRow extends Similarity, Origin {
  readonly student: string;
  /** `11-session-buckets`; empty if the lab is unknown. */
  readonly lab: string;
  /** Null if the state is `not graded`. */
  readonly points: number | null;
  readonly of: number;
  /** `passed`, `failed`, `expected start`, `refused`, `missing`, `not graded`. */
  readonly state: string;
  /**
   * The failure category: `types`, `wrong`, `error`, `hang`, `memory`, `crash`, `unwritten`, `slow`, `budget`,
   * `refused`, `missing`, `not graded`.
   */
  readonly why: string;
  /** The first check that fails. */
  readonly failed: string;
  readonly message: string;
  /** The safety invariants that the checks saw violated. */
  readonly violated: readonly SafetyInvariant[];
  readonly seconds: number;
  /** The number of seeds that the teacher supplied; null if only the public ones were used. */
  readonly seeds: number | null;
  /** The version of the grader. */
  readonly grader: string;
  readonly checks: readonly Pick<CheckResult, 'id' | 'gap' | 'name' | 'points' | 'state'>[];
  /** The capstone's step that the file has reached; null in other labs, and if no check ran. */
  readonly step: number | null;
}

const COLUMNS = [
  'student',
  'lab',
  'points',
  'of',
  'state',
  'why',
  'failed',
  'message',
  'seconds',
  'seeds',
  'grader',
] as const;

const SIMILARITY_COLUMNS = ['referenceSimilarity', 'closestStudent', 'closestSimilarity'] as const;

/** One file for all labs, with a column per check. A check that did not run has an empty cell, not 0. */
export function formatCsv(rows: readonly GradeRow[]): string {
  const ids = [...new Set(rows.flatMap(({ checks }) => checks.map(({ id }) => id)))];
  const stepColumns = rows.some(({ step }) => step !== null) ? (['step'] as const) : [];
  const lines = rows.map((row) => {
    const byCheck = new Map(row.checks.map((check) => [check.id, pointsOf(check)]));
    return formatCsvLine([
      ...COLUMNS.map((column) => row[column] ?? ''),
      ...ids.map((id) => byCheck.get(id) ?? ''),
      ...SIMILARITY_COLUMNS.map((column) => row[column] ?? ''),
      row.violated.join(' '),
      ...originCells(row),
      ...stepColumns.map((column) => row[column] ?? ''),
    ]);
  });
  const header = [...COLUMNS, ...ids, ...SIMILARITY_COLUMNS, 'violated', ...ORIGIN_COLUMNS, ...stepColumns];
  return formatCsvLine(header) + lines.join('');
}

function pointsOf({ state, points }: GradeRow['checks'][number]): number | '' {
  if (state === 'not run') return '';
  return state === 'passed' ? points : 0;
}

/** Counts the results by state and reason, and lists the checks that failed most often. */
export function formatSummary(rows: readonly GradeRow[]): string[] {
  const states = countByFrequency(
    rows.map(({ state, why }) => (why === '' || why === state ? state : `${state} (${why})`)),
  );
  const lines = [
    `${rows.length} ${rows.length === 1 ? 'row' : 'rows'}: ${states.map(formatCount).join(', ')}.`,
    ...formatUnsafe(rows),
    ...formatSimilar(rows),
  ];
  const failures = rows.flatMap(({ lab, checks }) =>
    checks.filter(({ state }) => state === 'failed' || state === 'unwritten').map((check) => ({ lab, ...check })),
  );
  if (failures.length === 0) return lines;
  const mostFrequent = countByFrequency(
    failures.map(({ lab, id, name }) => `${id.padEnd(3)} lab ${lab.slice(0, 2)}  ${name}`),
  );
  return [
    ...lines,
    '',
    'Most frequent failures:',
    ...mostFrequent
      .slice(0, MAX_LISTED_CHECKS)
      .map(([check, count]) => `  ${String(count).padStart(4)} ${count === 1 ? 'time ' : 'times'}  ${check}`),
  ];
}

const MAX_LISTED_CHECKS = 8;

function formatUnsafe(rows: readonly GradeRow[]): string[] {
  const lines = rows.flatMap(({ student, lab, violated }) =>
    violated.length === 0 ? [] : [`  ${student}, lab ${lab.slice(0, 2)}: ${violated.join(', ')}`],
  );
  return lines.length === 0 ? [] : ['', 'Unsafe answers, and the invariants that they violate:', ...lines];
}

/** From this percentage on, an answer is worth reading next to its match. */
const NOTABLE_SIMILARITY = 80;

function formatSimilar(rows: readonly GradeRow[]): string[] {
  const lines = rows.flatMap(({ student, lab, referenceSimilarity, closestStudent, closestSimilarity }) => {
    const matches = [
      [referenceSimilarity, 'the reference'],
      [closestSimilarity, closestStudent],
    ] as const;
    const notable = matches.flatMap(([percent, name]) =>
      (percent ?? 0) >= NOTABLE_SIMILARITY ? [`${percent}% like ${name}`] : [],
    );
    return notable.length === 0 ? [] : [`  ${student}, lab ${lab.slice(0, 2)}: ${notable.join(', ')}`];
  });
  return lines.length === 0 ? [] : ['', 'Similar answers, which are not proof of copying:', ...lines];
}

const formatCount = ([label, count]: readonly [string, number]): string => `${count} ${label}`;

/** The most frequent first. */
function countByFrequency(values: readonly string[]): [string, number][] {
  const counts = new Map<string, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a);
}
