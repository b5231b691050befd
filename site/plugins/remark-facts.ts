/**
 * Turns fact IDs such as (FR-01) into links that show the fact on hover, and gives each row of facts.md its ID as an
 * anchor.
 */
import type { Root, TableRow } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { type Fact, readFacts } from '../../tests/harness/facts.node';
import { chapterUrl, projectPath } from '../book';
import { atLocation } from './citation';
import { element } from './element';
import { replaceInText } from './replace-in-text';

export const FACT_ID: RegExp = /\b[A-Z]{2,4}-\d+\b/g;

export default function remarkFacts() {
  return (tree: Root, page: VFile): void => {
    if (projectPath(page.path).endsWith('/facts.md')) anchorRows(tree, allFacts());
    replaceInText(tree, FACT_ID, SKIPPED_NODE_TYPES, ([id], text) => {
      const properties = atLocation(page, text, () => factProperties(id));
      return properties && element('fact-ref', properties, [{ type: 'text', value: id }]);
    });
  };
}

/**
 * The properties of a `fact-ref` element, or null if the text only looks like a fact's ID, as UTF-8 does.
 * @throws {Error} if other facts have the ID's prefix, but none has its number
 */
export function factProperties(id: string): Readonly<Record<string, string>> | null {
  const fact = allFacts().get(id);
  if (fact === undefined) {
    if (prefixes.has(prefixOf(id))) throw new Error(`unknown fact ${id}`);
    return null;
  }
  const since = fact.since === '' ? '' : ` (${fact.since})`;
  return { 'data-href': factUrl(fact), 'data-text': stripMarkdown(fact.text) + since };
}

/** In headings, a link would become part of the table of contents. */
const SKIPPED_NODE_TYPES = new Set(['link', 'linkReference', 'heading', 'fact-id']);

let cachedFacts: ReadonlyMap<string, Fact> | null = null;
let prefixes: ReadonlySet<string> = new Set();

function allFacts(): ReadonlyMap<string, Fact> {
  if (cachedFacts === null) {
    cachedFacts = readFacts();
    prefixes = new Set([...cachedFacts.keys()].map(prefixOf));
  }
  return cachedFacts;
}

const prefixOf = (id: string): string => id.slice(0, id.indexOf('-'));

export const factUrl = (fact: Fact): string => `${chapterUrl(fact.chapter)}/facts#${fact.id}`;

/** Converts a fact's Markdown to plain text for the tooltip and the search index. */
export function stripMarkdown(markdown: string): string {
  return markdown.replace(/\*\*|`/g, '').replace(/\[([^\]]*)\]\([^)]*\)/g, '$1');
}

function anchorRows(tree: Root, facts: ReadonlyMap<string, Fact>): void {
  visit(tree, 'tableRow', (row: TableRow) => {
    const cell = row.children[0];
    const first = cell?.children[0];
    if (cell === undefined || first?.type !== 'text' || !facts.has(first.value.trim())) return;
    const id = first.value.trim();
    row.data = { hProperties: { id } };
    cell.children = [element('fact-id', { 'data-id': id }, [{ type: 'text', value: id }])];
  });
}
