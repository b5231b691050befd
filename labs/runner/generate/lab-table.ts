/** Renders the table of labs in `site/for-teachers.md`, which `npm run labs:generate` keeps up to date. */

import type { LabManifest } from '../manifest.js';
import { findGaps, outermostGaps } from './gaps.js';

export interface LabTableEntry {
  readonly number: string;
  readonly folder: string;
  readonly manifest: LabManifest;
  /** The chapter's file, with its gaps filled. */
  readonly reference: string;
}

const TABLE_HEADER = '| Lab | Gaps | Lines | Points | Minutes | Prerequisites |';

/** @returns the page with its table replaced */
export function withLabTable(page: string, labs: readonly LabTableEntry[]): string {
  const start = page.indexOf(TABLE_HEADER);
  if (start < 0) throw new Error(`the page has no table that begins with ${TABLE_HEADER}`);
  const end = page.indexOf('\n\n', start);
  return (
    page.slice(0, start) +
    [TABLE_HEADER, '|---|---|---|---|---|---|', ...labs.map(formatRow)].join('\n') +
    page.slice(end)
  );
}

function formatRow({ number, folder, manifest, reference }: LabTableEntry): string {
  const { title, file, gaps, points, effortMinutes, after } = manifest;
  const cells = [
    `[${number} ${title}](../labs/${folder}/README.md)`,
    gaps.length,
    linesToWrite(file, reference),
    points,
    effortMinutes.join(' to '),
    after.join(', '),
  ];
  return `| ${cells.join(' | ')} |`.replace(/ {2}\|$/, ' |');
}

/** Counts the reference's lines in the gaps, excluding comments and blank lines. */
export function linesToWrite(path: string, text: string): number {
  const lines = text.split('\n');
  return outermostGaps(findGaps(path, text))
    .flatMap(({ role, firstLine, lastLine }) =>
      // The first and last lines of a body hold its braces, which the starter already has.
      role === 'helper' ? lines.slice(firstLine - 1, lastLine) : lines.slice(firstLine, lastLine - 1),
    )
    .filter((line) => !/^\s*(?:$|\/\/|\/?\*)/.test(line)).length;
}
