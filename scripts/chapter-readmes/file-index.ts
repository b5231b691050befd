/** Describes and orders a chapter's files, for its README and for the site. */

/**
 * Orders a chapter's files for a reader: the lesson at the top of the folder before the subfolders, and within each, by first
 * mention in the chapter's text. Files that the text does not mention keep their order and come last.
 */
export function inReadingOrder<File extends { readonly name: string }>(files: readonly File[], text: string): File[] {
  const mentions = Array.from(text.matchAll(/[\w./-]+\.ts\b/g), ([path]) => path);
  const rank = ({ name }: File): number => {
    const index = mentions.findIndex((path) => `/${name}`.endsWith(`/${path}`) || path.endsWith(`/${name}`));
    return index === -1 ? mentions.length : index;
  };
  const isNested = ({ name }: File): number => Number(name.includes('/'));
  return files.toSorted((a, b) => isNested(a) - isNested(b) || rank(a) - rank(b));
}

/** Splits the text of an `@apache` tag. */
export const splitNames = (list: string): string[] =>
  list
    .split(/,\s*/)
    .map((name) => name.trim())
    .filter((name) => name !== '');

/** Returns the text of the file's header comment, without delimiters. */
export function headerCommentOf(source: string): string | null {
  const text = /^(?:#!.*\n)?(\/\*\*[\s\S]*?\*\/)/.exec(source)?.[1];
  if (text === undefined) return null;
  return text
    .replace(/^\/\*\*|\*\/$/g, '')
    .split('\n')
    .map((line) => line.replace(/^\s*\*? ?/, '').trimEnd())
    .join('\n')
    .trim();
}

/** Takes the next sentence too if the first is only a label, such as "Crash recovery." */
export function firstSentence(text: string): string {
  const paragraph =
    text
      .split(/\n\s*\n|\n@/)[0]
      ?.replaceAll('\n', ' ')
      .trim() ?? '';
  if (paragraph.startsWith('@')) return '';
  const sentence = /^.{30,}?[.:](?=\s|$)/.exec(paragraph)?.[0] ?? paragraph;
  return sentence.replace(/:$/, '.');
}
