/**
 * Reformats code for the book's text column, which is narrower than the source files. The project's formatter rewraps
 * the code, and comment lines are joined into paragraphs so that the browser can wrap them.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { project } from '../book';

/** The number of characters that fit in the text column of a 1280-pixel window. */
const COLUMNS = 78;

/** Formatted text, keyed by the original file contents. */
const formatted = new Map<string, string>();

/** @param text the contents of a chapter file */
export function formatForBook(text: string): string {
  // Running the formatter once for all files is faster than once per cited file.
  if (!formatted.has(text)) formatChapters();
  return formatted.get(text) ?? text;
}

function formatChapters(): void {
  const chapters = join(project, 'chapters');
  const copy = mkdtempSync(join(tmpdir(), 'zoowalk-site-'));
  try {
    cpSync(chapters, copy, { recursive: true });
    const { formatter, javascript } = JSON.parse(readFileSync(join(project, 'biome.json'), 'utf8'));
    const config = { formatter: { ...formatter, lineWidth: COLUMNS }, javascript };
    writeFileSync(join(copy, 'biome.json'), JSON.stringify(config));
    const biome = join(project, 'node_modules/@biomejs/biome/bin/biome');
    execFileSync(process.execPath, [biome, 'format', '--write', '.'], {
      cwd: copy,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    for (const name of readdirSync(chapters, { recursive: true, encoding: 'utf8' })) {
      if (!name.endsWith('.ts')) continue;
      formatted.set(readFileSync(join(chapters, name), 'utf8'), joinComments(readFileSync(join(copy, name), 'utf8')));
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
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
