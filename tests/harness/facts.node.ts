/**
 * Parses the tables in every `facts.md`. Each row documents one behavior of Apache ZooKeeper.
 *
 * Invariant: IDs are unique across chapters, so tests and pages can cite a fact by ID alone.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectPath } from '#tests/harness/project-files.node.js';

export interface Fact {
  /** Letters, a hyphen and digits: `FR-05`. */
  readonly id: string;
  /** The chapter's directory: `06-network-protocol`. */
  readonly chapter: string;
  /** The row's descriptive cells, joined by ` · `. */
  readonly text: string;
  /** The release that introduced the behavior, or empty if 3.8.0 has it. */
  readonly since: string;
}

export const chaptersDirectory = projectPath('chapters');

/**
 * @param directory the directory that contains the chapters
 * @throws {Error} on a duplicate ID or a row that does not match its table's header; the message gives the location
 */
export function readFacts(directory: string = chaptersDirectory): ReadonlyMap<string, Fact> {
  const facts = new Map<string, Fact>();
  for (const chapter of readdirSync(directory).sort()) {
    const file = join(directory, chapter, 'facts.md');
    if (!existsSync(file)) continue;
    for (const fact of parseFacts(readFileSync(file, 'utf8'), chapter)) {
      const other = facts.get(fact.id);
      if (other) {
        throw new Error(
          `${fact.id} is in ${other.chapter}/facts.md and in ${chapter}/facts.md: give one of them a new ID`,
        );
      }
      facts.set(fact.id, fact);
    }
  }
  return facts;
}

/** A fact that no test proves, because its feature is not implemented or it only describes Apache's source code. */
export interface ExcludedFact {
  readonly id: string;
  readonly chapter: string;
  readonly reason: string;
}

/**
 * @param directory the directory that contains the chapters
 * @throws {Error} if an excluded ID is not defined in its chapter
 */
export function readExcludedFacts(directory: string = chaptersDirectory): ExcludedFact[] {
  const excluded: ExcludedFact[] = [];
  for (const chapter of readdirSync(directory).sort()) {
    const file = join(directory, chapter, 'facts.md');
    if (existsSync(file)) excluded.push(...parseExcludedFacts(readFileSync(file, 'utf8'), chapter));
  }
  return excluded;
}

/**
 * Parses a file's `Not proved` tables, whose rows hold comma-separated IDs and a reason.
 * @throws {Error} if an ID is not defined in the file or the reason is missing
 */
export function parseExcludedFacts(markdown: string, chapter: string): ExcludedFact[] {
  const knownIds = new Set(parseFacts(markdown, chapter).map(({ id }) => id));
  return parseTables(markdown)
    .filter(({ header }) => header[0] === 'Not proved')
    .flatMap(({ rows }) => rows)
    .flatMap(({ cells, line }) => {
      const [ids = '', reason = ''] = cells;
      const location = `${chapter}/facts.md, line ${line}`;
      if (reason === '') throw new Error(`${location}: the reason is missing`);
      return ids.split(',').map((part) => {
        const id = part.trim();
        if (!knownIds.has(id)) throw new Error(`${location}: fact ${id} is not defined in this file`);
        return { id, chapter, reason };
      });
    });
}

/** Parses a file's fact tables, which are those whose first column is `ID`. */
export function parseFacts(markdown: string, chapter: string): Fact[] {
  return parseTables(markdown)
    .filter(({ header }) => header[0] === 'ID')
    .flatMap(({ header, rows }) => rows.map(({ cells, line }) => parseFactRow(cells, header, chapter, line)));
}

interface Table {
  readonly header: readonly string[];
  /** Each row's cells and line number. */
  readonly rows: { readonly cells: readonly string[]; readonly line: number }[];
}

function parseTables(markdown: string): Table[] {
  const tables: Table[] = [];
  let table: Table | null = null;
  for (const [index, line] of markdown.split('\n').entries()) {
    if (!line.startsWith('|')) {
      table = null;
      continue;
    }
    const cells = splitCells(line);
    if (table === null) {
      table = { header: cells, rows: [] };
      tables.push(table);
    } else if (!/^-+$/.test(cells[0] ?? '')) table.rows.push({ cells, line: index + 1 });
  }
  return tables;
}

function parseFactRow(cells: readonly string[], header: readonly string[], chapter: string, lineNumber: number): Fact {
  const id = cells[0] ?? '';
  const location = `${chapter}/facts.md, line ${lineNumber}`;
  if (!/^[A-Z]{2,4}-\d+$/.test(id))
    throw new Error(`${location}: "${id}" is not a valid fact ID; expected a form like FR-05`);
  if (cells.length !== header.length) {
    throw new Error(
      `${location}: ${id} has ${cells.length} cells, but the header has ${header.length} (write \\| for a pipe in a cell)`,
    );
  }
  const sinceColumn = header.indexOf('Since');
  const text = cells.filter((cell, column) => column !== 0 && column !== sinceColumn && cell !== '').join(' · ');
  if (text === '') throw new Error(`${location}: ${id} has no text`);
  return { id, chapter, text, since: sinceColumn === -1 ? '' : (cells[sinceColumn] ?? '') };
}

/** Splits a row at unescaped pipes. */
function splitCells(line: string): string[] {
  const inner = line.trim().replace(/^\|/, '').replace(/\|$/, '');
  return inner.split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll('\\|', '|'));
}
