/**
 * Code as the book shows it. The files are written for a wide window, and a column of the book is narrower: the project's
 * formatter lays the code out anew for it. The lines of a comment become paragraphs, which the browser then breaks at any
 * width.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { project } from '../book';

/** What a column has room for in a window of 1280 pixels. */
const COLUMNS = 78;

/** By the text as it stands in the file. */
const formatted = new Map<string, string>();

/** @param text a file of a chapter */
export function formatForBook(text: string): string {
  // One start of the formatter for all files costs less than one for each that is cited.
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

/** A paragraph goes on until an empty line, a tag, a point of a list, or code. What is set in belongs to a point. */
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
