/**
 * Reads the tables of all `facts.md`: what Apache ZooKeeper does, one row for one thing.
 *
 * Invariant: an ID stands in one row of one chapter, so that a test and a text can name a fact by it alone.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface Fact {
  /** Letters, a dash, digits: `FR-05`. */
  readonly id: string;
  /** The folder of its chapter: `06-network-protocol`. */
  readonly chapter: string;
  /** The cells of the row that say it, joined by ` · `. */
  readonly text: string;
  /** The release that has it first; empty when 3.8.0 does. */
  readonly since: string;
}

export const chaptersDirectory = fileURLToPath(new URL('../..', import.meta.url));

/**
 * @param directory the folder with the chapters
 * @throws {Error} an ID twice, or a row that does not fit the head of its table; the message says where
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

/** Why a row is proved by no test: it belongs to a part that is not there yet, or it tells of Apache's sources alone. */
export interface ExcludedFact {
  readonly id: string;
  readonly chapter: string;
  readonly reason: string;
}

/**
 * @param directory the folder with the chapters
 * @throws {Error} a row that its chapter does not have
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
 * The tables of one file whose head begins with `Not proved`: IDs with commas between them, and why.
 * @throws {Error} a row that the file does not have, or no reason
 */
export function parseExcludedFacts(markdown: string, chapter: string): ExcludedFact[] {
  const knownIds = new Set(parseFacts(markdown, chapter).map(({ id }) => id));
  return parseTables(markdown)
    .filter(({ header }) => header[0] === 'Not proved')
    .flatMap(({ rows }) => rows)
    .flatMap(({ cells, line }) => {
      const [ids = '', reason = ''] = cells;
      const location = `${chapter}/facts.md, line ${line}`;
      if (reason === '') throw new Error(`${location}: there is no reason`);
      return ids.split(',').map((part) => {
        const id = part.trim();
        if (!knownIds.has(id)) throw new Error(`${location}: there is no row ${id} in this file`);
        return { id, chapter, reason };
      });
    });
}

/** The rows of one file's tables. A table of facts is one whose head begins with `ID`. */
export function parseFacts(markdown: string, chapter: string): Fact[] {
  return parseTables(markdown)
    .filter(({ header }) => header[0] === 'ID')
    .flatMap(({ header, rows }) => rows.map(({ cells, line }) => parseFactRow(cells, header, chapter, line)));
}

interface Table {
  readonly header: readonly string[];
  /** Their cells, and the number of their line. */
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
  if (!/^[A-Z]{2,4}-\d+$/.test(id)) throw new Error(`${location}: "${id}" is no ID of a fact; one looks like FR-05`);
  if (cells.length !== header.length) {
    throw new Error(
      `${location}: ${id} has ${cells.length} cells, the table's head has ${header.length} (write \\| for a bar in a cell)`,
    );
  }
  const sinceColumn = header.indexOf('Since');
  const text = cells.filter((cell, column) => column !== 0 && column !== sinceColumn && cell !== '').join(' · ');
  if (text === '') throw new Error(`${location}: ${id} says nothing`);
  return { id, chapter, text, since: sinceColumn === -1 ? '' : (cells[sinceColumn] ?? '') };
}

/** A bar ends a cell unless a backslash stands before it. */
function splitCells(line: string): string[] {
  const inner = line.trim().replace(/^\|/, '').replace(/\|$/, '');
  return inner.split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll('\\|', '|'));
}
