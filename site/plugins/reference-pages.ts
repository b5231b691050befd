/**
 * Generates the reference pages: the Apache class map (from `@apache` tags), the glossary, fact coverage (from the last
 * test run) and benchmarks (from bench/results).
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from '@docusaurus/types';
import type { BenchResults, LockResult, Machine, MeasurementSeries } from '../../bench/results';
import { median } from '../../chapters/runtime/median';
import { readExcludedFacts, readFacts } from '../../chapters/testing/harness/facts.node';
import { type ChapterCoverage, coverageByChapter, type Proof } from '../../chapters/testing/harness/facts-coverage';
import { chapterOf, chapters, chapterUrl, codeFolders, project } from '../book';
import { glossary, termId } from '../glossary';
import { sourceUrl } from '../repository';
import { chapterFiles } from './code-map';

export interface CounterpartRow {
  readonly apache: string;
  readonly ours: string;
  readonly href: string;
  readonly folder: string;
  /** The chapter's page; null for code that no chapter teaches. */
  readonly chapterHref: string | null;
}

export interface GlossaryRow {
  readonly id: string;
  readonly term: string;
  readonly meaning: string;
  readonly chapter: { readonly href: string; readonly label: string };
}

export interface ProofsData {
  /** Null if the tests have not been run in this checkout. */
  readonly coverage: readonly (ChapterCoverage & { readonly href: string })[] | null;
  readonly results: readonly {
    readonly startedAt: string;
    readonly machine: Machine;
    readonly rounds: number;
    readonly rows: readonly ResultRow[];
    /** Lock contention results, or empty if they were not measured. */
    readonly lock: readonly LockResult[];
  }[];
}

/** One measurement, as the median over all rounds. */
export interface ResultRow {
  readonly name: string;
  readonly unit: 'ops/s' | 'ms' | 'B';
  readonly ours: number;
  /** Null if Apache's server was not measured. */
  readonly apache: number | null;
  /** The median, minimum and maximum of the per-round ratio of Zoowalk to Apache. */
  readonly ratio: { readonly median: number; readonly least: number; readonly most: number } | null;
}

export interface ContentsData {
  readonly parts: readonly {
    readonly title: string;
    readonly about: string;
    readonly chapters: readonly {
      readonly number: string;
      readonly label: string;
      readonly href: string;
    }[];
  }[];
  readonly factCount: number;
}

export default function referencePages(): Plugin {
  return {
    name: 'zoowalk-reference-pages',
    async contentLoaded({ actions: { addRoute, createData } }) {
      const add = async (path: string, component: string, data: unknown): Promise<void> => {
        const file = await createData(`${path === '/' ? 'start' : path.slice(1)}.json`, JSON.stringify(data));
        addRoute({ path, component: `@site/src/reference/${component}.tsx`, modules: { data: file }, exact: true });
      };
      await add('/', 'StartPage', contents());
      await add('/ours-and-apaches', 'OursAndApaches', counterpartRows());
      await add('/glossary', 'Glossary', glossaryRows());
      await add('/benchmarks', 'Benchmarks', proofsData());
    },
  };
}

function contents(): ContentsData {
  return {
    parts: [...new Set(chapters.map(({ part }) => part))].map((part) => ({
      title: part.title,
      about: part.about,
      chapters: chapters
        .filter((chapter) => chapter.part === part)
        .map(({ number, label, folder }) => ({ number, label, href: chapterUrl(folder) })),
    })),
    factCount: readFacts().size,
  };
}

function counterpartRows(): CounterpartRow[] {
  return codeFolders
    .flatMap((folder) =>
      chapterFiles(folder)
        .filter(({ isTest }) => !isTest)
        .flatMap(({ path, name, counterparts }) =>
          counterparts.map(({ symbol, apache }) => ({
            apache,
            ours: symbol ?? name,
            href: sourceUrl(path),
            folder,
            chapterHref: chapterOf(path) === null ? null : chapterUrl(folder),
          })),
        ),
    )
    .sort((a, b) => (a.apache < b.apache ? -1 : a.apache > b.apache ? 1 : 0));
}

function glossaryRows(): GlossaryRow[] {
  return [...glossary]
    .sort((a, b) => a.term.localeCompare(b.term))
    .map(({ term, meaning, chapter }) => {
      const owner = chapters.find(({ folder }) => folder === chapter);
      if (owner === undefined) throw new Error(`glossary term "${term}" refers to unknown chapter ${chapter}`);
      const label = `${owner.number} ${owner.label}`;
      return { id: termId(term), term, meaning, chapter: { href: chapterUrl(chapter), label } };
    });
}

function proofsData(): ProofsData {
  return { coverage: coverage(), results: results() };
}

function coverage(): ProofsData['coverage'] {
  const file = join(project, 'coverage', 'facts.json');
  if (!existsSync(file)) return null;
  const { proofs } = JSON.parse(readFileSync(file, 'utf8')) as { proofs: Proof[] };
  return coverageByChapter(readFacts().values(), readExcludedFacts(), proofs).map((row) => ({
    ...row,
    href: `${chapterUrl(row.chapter)}/facts`,
  }));
}

/** Newest first. */
function results(): ProofsData['results'] {
  const directory = join(project, 'bench', 'results');
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as BenchResults)
    .sort((a, b) => (a.startedAt < b.startedAt ? 1 : -1))
    .map((result) => ({
      startedAt: result.startedAt,
      machine: result.machine,
      rounds: result.loads.length === 0 && result.startUp === null && !result.lock ? 1 : result.settings.rounds,
      rows: [
        ...result.loads.map((load) => resultRow(result, load, 'ops/s', ({ opsPerSecond }) => opsPerSecond)),
        ...(result.startUp ? [resultRow(result, result.startUp, 'ms', ({ startUpMs }) => startUpMs)] : []),
        ...memoryRows(result),
      ],
      lock: lockRows(result),
    }));
}

/** Returns each client's medians over all rounds. */
function lockRows({ lock }: BenchResults): LockResult[] {
  if (!lock) return [];
  return (lock.rounds[0] ?? []).map(({ client, count }, index) => {
    const medianOf = (value: (result: LockResult) => number): number =>
      median(lock.rounds.flatMap((round) => (round[index] ? [value(round[index])] : [])));
    return {
      client,
      count,
      seconds: medianOf(({ seconds }) => seconds),
      requestsPerHandover: medianOf(({ requestsPerHandover }) => requestsPerHandover),
      eventsPerHandover: medianOf(({ eventsPerHandover }) => eventsPerHandover),
    };
  });
}

/** Returns the memory cost per idle session and per watch. */
function memoryRows(result: BenchResults): ResultRow[] {
  return (['sessions', 'watches'] as const).flatMap((kind) => {
    const samples = result.memory.map((ofServer) => ofServer[kind]);
    const [first] = samples;
    if (first === undefined) return [];
    const name = `memory per ${kind === 'sessions' ? 'session' : 'watch'}, with ${first.count.toLocaleString('en')} ${kind}`;
    return [resultRow(result, { name, rounds: [samples] }, 'B', ({ rssBytes, count }) => rssBytes / count)];
  });
}

function resultRow<Result>(
  { servers }: BenchResults,
  { name, rounds }: MeasurementSeries<Result>,
  unit: ResultRow['unit'],
  value: (result: Result) => number,
): ResultRow {
  const valuesOf = (server: 'ours' | 'apache'): number[] => {
    const index = servers.indexOf(server);
    return index === -1 ? [] : rounds.flatMap((round) => (round[index] === undefined ? [] : [value(round[index])]));
  };
  const ours = valuesOf('ours');
  const apache = valuesOf('apache');
  const ratios =
    ours.length === apache.length ? ours.map((ourValue, round) => ourValue / (apache[round] ?? Number.NaN)) : [];
  return {
    name,
    unit,
    ours: median(ours),
    apache: apache.length === 0 ? null : median(apache),
    ratio:
      ratios.length === 0 ? null : { median: median(ratios), least: Math.min(...ratios), most: Math.max(...ratios) },
  };
}
