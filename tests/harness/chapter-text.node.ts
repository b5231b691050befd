/**
 * Compares the figures in a page with the results of a run. `npm test -- figures --update` writes the results into the
 * pages instead. It changes only figures, so read the diff and check that the prose around them still holds.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import {
  cellsOf,
  type Figure,
  FigureError,
  type FigureRow,
  type FigureValue,
  fenceFigure,
  lineNumberAt,
  sentenceFigure,
  tableFigure,
  wrappedFenceFigure,
} from '#tests/harness/page-figures.js';
import { rewriteFile } from '#tests/harness/rewrite-file.node.js';

const UPDATE_COMMAND = 'npm test -- figures --update';

/** The page as it was when it was opened. */
export interface PageText {
  /** The file verbatim, for matching code blocks. */
  readonly source: string;
  /** The text with whitespace collapsed, for matching sentences regardless of line wrapping. */
  readonly prose: string;
  /** Returns the body cells, row by row, of the table with this header line. */
  table(header: string): string[][];
  /** Returns the lines of the first code block in `language` (default: `text`) after the phrase. */
  fenceAfter(phrase: string, language?: string): string[];
  /** Returns the correct option of the prediction whose question contains the phrase. */
  answerTo(phrase: string): string | undefined;
}

/** Assertions that Vitest's `--update` turns into edits. In both modes, the figure must occur exactly once. */
export interface PageFigures {
  /** A template tag. The literal text locates a sentence, however it is wrapped, and the values are its figures. */
  says(literals: TemplateStringsArray, ...values: FigureValue[]): void;
  /** Asserts the body of the table with this header line. `null` stands for a handwritten cell. */
  hasTable(header: string, rows: readonly FigureRow[]): void;
  /** Asserts the lines of the `text` code block that follows the phrase. */
  hasFence(phrase: string, lines: readonly FigureValue[]): void;
  /** Like `hasFence`, but ignores how the page wraps and indents the lines. */
  hasWrappedFence(phrase: string, lines: readonly FigureValue[]): void;
}

export type Page = PageText & PageFigures;

/** The lesson, the tour and "Going deeper" as one text, so that a figure can move between them. */
export const chapterText = (folder: string): Page =>
  pageAt(pagesOf(folder).map((page) => join(chaptersDirectory, page)));

/** @param page a path in site/, such as `operations/limits.md` */
export const siteText = (page: string): Page => pageAt(join(chaptersDirectory, '../site', page));

export function pageAt(files: string | readonly string[], isUpdating: () => boolean = isUpdatingSnapshots): Page {
  const paths = [files].flat();
  const assertFigure = (locate: (page: string) => Figure): void => {
    const path = pathWith(paths, locate);
    const page = readFileSync(path, 'utf8');
    const { start, current, updated } = locateIn(path, page, locate);
    if (current === updated) return;
    if (!isUpdating()) {
      const place = `${path}:${lineNumberAt(page, start)}`;
      expect(updated, `${place} differs from the run. To update it, run "${UPDATE_COMMAND}"`).toBe(current);
    }
    // Another test file may have changed the page in the meantime, so locate the figure again under the lock.
    rewriteFile(path, (latest) => {
      const figure = locateIn(path, latest, locate);
      const rewritten =
        latest.slice(0, figure.start) + figure.updated + latest.slice(figure.start + figure.current.length);
      if (locateIn(path, rewritten, locate).current === figure.updated) return rewritten;
      throw new FigureError(
        `${path}: cannot write "${figure.updated}", because a value contains the text that ends it.`,
      );
    });
  };
  return {
    ...pageText(paths),
    says: (literals, ...values) => assertFigure((page) => sentenceFigure(page, literals, values)),
    hasTable: (header, rows) => assertFigure((page) => tableFigure(page, header, rows)),
    hasFence: (phrase, lines) => assertFigure((page) => fenceFigure(page, phrase, lines)),
    hasWrappedFence: (phrase, lines) => assertFigure((page) => wrappedFenceFigure(page, phrase, lines)),
  };
}

function isUpdatingSnapshots(): boolean {
  return expect.getState().snapshotState?.snapshotUpdateState === 'all';
}

/** @throws {FigureError} unless the figure occurs exactly once in all the files together */
function pathWith(paths: readonly string[], locate: (page: string) => Figure): string {
  const { start } = locateIn(paths.join(', '), readAll(paths), locate);
  return paths.find((_, index) => start <= readAll(paths.slice(0, index + 1)).length) as string;
}

const readAll = (paths: readonly string[]): string => paths.map((path) => readFileSync(path, 'utf8')).join('\n');

function locateIn(path: string, page: string, locate: (page: string) => Figure): Figure {
  try {
    return locate(page);
  } catch (error) {
    throw error instanceof FigureError ? new FigureError(`${path}: ${error.message}.`) : error;
  }
}

function pageText(paths: readonly string[]): PageText {
  const path = paths.join(', ');
  const source = readAll(paths);
  const prose = source.replace(/\s+/g, ' ');
  const lines = source.split('\n');
  const sliceFrom = (text: string, phrase: string): string => {
    const start = text.indexOf(phrase);
    if (start < 0) throw new Error(`${path} does not contain: ${phrase}`);
    return text.slice(start);
  };
  return {
    source,
    prose,
    table(header) {
      const start = lines.indexOf(header);
      if (start < 0) throw new Error(`${path} has no table with the header ${header}`);
      const end = lines.findIndex((line, index) => index > start && !line.startsWith('|'));
      return lines.slice(start + 2, end).map(cellsOf);
    },
    fenceAfter: (phrase, language = 'text') =>
      new RegExp(`\`\`\`${language}(?: shell=.*)?\\n([\\s\\S]*?)\\n\`\`\``)
        .exec(sliceFrom(source, phrase))?.[1]
        ?.split('\n') ?? [],
    answerTo(phrase) {
      const [, options = '', answer] =
        /options=\{\[ ?'(.*?)',? ?\]\} answer=\{(\d)\}/.exec(sliceFrom(prose, phrase)) ?? [];
      return options.split(/', ?'/)[Number(answer)];
    },
  };
}

const pagesOf = (folder: string): string[] =>
  ['index', 'tour', 'deeper']
    .map((name) => `${folder}/${name}.mdx`)
    .filter((page) => existsSync(join(chaptersDirectory, page)));

/** Returns the paths of all chapters' pages, relative to `chaptersDirectory`. */
export const chapterPages = (): string[] => readdirSync(chaptersDirectory).flatMap(pagesOf);

/** Groups digits as the book does: 65,459. */
export const formatThousands = (value: number): string => value.toLocaleString('en-US');

/** Uses a minus sign instead of a hyphen. */
export const formatSigned = (value: number | undefined): string => String(value).replace('-', '−');

/** Rounds to whole milliseconds: 13,408. */
export const formatRoundedMs = (timeMs: number): string => formatThousands(Math.round(timeMs));
