/** The text of a chapter, as a test compares its figures with what the code does (`figures.test.ts` of the chapters). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface ChapterText {
  /** As it stands in the file: for what is in fences. */
  readonly source: string;
  /** With one space for each piece of white space: for sentences, which may be wrapped anywhere. */
  readonly prose: string;
  /** The cells of the table with this first line, row by row; without that line and the dashes. */
  table(header: string): string[][];
  /** The lines of the first fence after these words, of those in a language. Default: `text` */
  fenceAfter(phrase: string, language?: string): string[];
  /** The option that is right, of the prediction whose question has these words. */
  answerTo(phrase: string): string | undefined;
}

/** @param directory the chapter's folder: `import.meta.dirname` of its test */
export function chapterText(directory: string): ChapterText {
  const source = readFileSync(join(directory, 'index.mdx'), 'utf8');
  const prose = source.replace(/\s+/g, ' ');
  const lines = source.split('\n');
  const sliceFrom = (text: string, phrase: string): string => {
    const start = text.indexOf(phrase);
    if (start < 0) throw new Error(`${directory}/index.mdx does not say: ${phrase}`);
    return text.slice(start);
  };
  return {
    source,
    prose,
    table(header) {
      const start = lines.indexOf(header);
      if (start < 0) throw new Error(`${directory}/index.mdx has no table that begins with ${header}`);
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

/** A number as the texts have it: 65 459. */
export const formatThousands = (value: number): string => String(value).replace(/\B(?=(\d{3})+$)/g, ' ');

/** With a minus, not a hyphen. */
export const formatSigned = (value: number | undefined): string => String(value).replace('-', '−');

/** Whole milliseconds, in groups from five digits on: 7208, 13 408. */
export const formatRoundedMs = (timeMs: number): string => `${Math.round(timeMs)}`.replace(/^(\d\d)(\d{3})$/, '$1 $2');
