/**
 * Reformats code for the book's text column, which is narrower than the source files. The project's formatter rewraps
 * the code, and comment lines are joined into paragraphs so that the browser can wrap them.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '../../chapters/runtime/node/file-tree.node';
import { project } from '../book';
import { readProjectFile } from '../project-file';

/** The number of characters that fit in the text column of a 1280-pixel window. */
const COLUMNS = 78;

/** Formatted text, keyed by the original file contents. */
const formatted = new Map<string, string>();

/** @param text the contents of a TypeScript file */
export function formatForBook(text: string): string {
  formatAhead([text]);
  return formatted.get(text) ?? text;
}

/** Prepares `formatForBook` for these texts. Running the formatter once for all is much faster than once for each. */
export function formatAhead(texts: readonly string[]): void {
  const missing = [...new Set(texts)].filter((text) => !formatted.has(text));
  if (missing.length === 0) return;
  const directory = mkdtempSync(join(tmpdir(), 'zoowalk-site-'));
  const fileOf = (index: number): string => join(directory, `${index}.ts`);
  try {
    for (const [index, text] of missing.entries()) writeFileSync(fileOf(index), text);
    const { formatter, javascript } = JSON.parse(readProjectFile('biome.json'));
    const config = { formatter: { ...formatter, lineWidth: COLUMNS }, javascript };
    writeFileSync(join(directory, 'biome.json'), JSON.stringify(config));
    const biome = join(project, 'node_modules/@biomejs/biome/bin/biome');
    execFileSync(process.execPath, [biome, 'format', '--write', '.'], {
      cwd: directory,
      // Biome prints its summary to stderr. If it fails, the error includes that output.
      stdio: 'pipe',
    });
    for (const [index, text] of missing.entries())
      formatted.set(text, joinComments(readFileSync(fileOf(index), 'utf8')));
  } finally {
    removeTree(directory);
  }
}

/**
 * Joins comment lines into paragraphs, which end at a blank line, tag, list item or code. Indented lines continue a
 * list item.
 */
export function joinComments(code: string): string {
  const lines: string[] = [];
  let isFenced = false;
  for (const line of code.split('\n')) {
    const [, marker, text = ''] = COMMENT_LINE.exec(line) ?? [];
    const [, previousMarker, previousText = ''] = COMMENT_LINE.exec(lines.at(-1) ?? '') ?? [];
    const isFence = text.startsWith('```');
    const continuesParagraph = /^\s/.test(text)
      ? LIST_ITEM.test(previousText)
      : !/^(\s|```)/.test(previousText) && !LIST_ITEM.test(text);
    if (marker !== undefined && marker === previousMarker && continuesParagraph && !isFence && !isFenced) {
      lines.push(`${lines.pop()} ${text.trim()}`);
    } else {
      lines.push(line);
    }
    if (isFence) isFenced = !isFenced;
  }
  return lines.join('\n');
}

const COMMENT_LINE = /^(\s*(?:\*|\/\/)) (.*\S)$/;
const LIST_ITEM = /^(@|- |--|\d+\. |\|)/;

/**
 * Removes a listing's leading doc comments, and from all others the tags that only the build reads.
 * @param code with its comments joined, so that each tag is one line
 */
export function trimComments(code: string, keepsLeading: (comment: string) => boolean): string {
  return code.replace(/^( *)\/\*\*(.*?)\*\/\n/gms, (comment: string, indent: string, body: string) => {
    if (indent === '' && !keepsLeading(comment)) return '';
    const text = body
      .replace(/^ *\* ?/gm, '')
      .replace(/\s*@(lab|apache) .*/g, '')
      .trim();
    if (text === '') return '';
    if (!text.includes('\n')) return `${indent}/** ${text} */\n`;
    const lines = text.split('\n').map((line) => `${indent} * ${line}`.trimEnd());
    return `${indent}/**\n${lines.join('\n')}\n${indent} */\n`;
  });
}
