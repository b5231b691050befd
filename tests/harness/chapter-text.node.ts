/** Reads a page's text, so that a `figures.test.ts` can compare the figures with the code's behavior. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { chaptersDirectory } from '#tests/harness/facts.node.js';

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

/** @param folder such as `17-leader` */
export const chapterText = (folder: string): PageText => pageText(join(chaptersDirectory, folder, 'index.mdx'));

/** @param page a path in site/, such as `operations/limits.md` */
export const siteText = (page: string): PageText => pageText(join(chaptersDirectory, '../site', page));

function pageText(path: string): PageText {
  const source = readFileSync(path, 'utf8');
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
      return lines.slice(start + 2, end).map((line) =>
        line
          .slice(1, -1)
          .split('|')
          .map((cell) => cell.trim()),
      );
    },
    fenceAfter: (phrase, language = 'text') =>
      new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\\n\`\`\``).exec(sliceFrom(source, phrase))?.[1]?.split('\n') ?? [],
    answerTo(phrase) {
      const [, options = '', answer] =
        /options=\{\[ ?'(.*?)',? ?\]\} answer=\{(\d)\}/.exec(sliceFrom(prose, phrase)) ?? [];
      return options.split(/', ?'/)[Number(answer)];
    },
  };
}

/** Returns the path of each chapter's page, relative to `chaptersDirectory`. */
export const chapterPages = (): string[] =>
  readdirSync(chaptersDirectory)
    .map((folder) => `${folder}/index.mdx`)
    .filter((page) => existsSync(join(chaptersDirectory, page)));

/** Groups digits as the book does: 65,459. */
export const formatThousands = (value: number): string => value.toLocaleString('en-US');

/** Uses a minus sign instead of a hyphen. */
export const formatSigned = (value: number | undefined): string => String(value).replace('-', '−');

/** Rounds to whole milliseconds: 13,408. */
export const formatRoundedMs = (timeMs: number): string => formatThousands(Math.round(timeMs));
