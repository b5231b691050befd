/**
 * Turns fact IDs into links that show the fact on hover, and gives each row of facts.md its ID as an anchor. A citation
 * such as (FR-01) becomes a source mark. An ID stays visible if it is a word of its sentence, or on a page of facts.
 */
import type { PhrasingContent, Root, TableRow } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { type Fact, readFacts } from '../../tests/harness/facts.node';
import { chapterUrl, projectPath } from '../book';
import { atLocation } from './citation';
import { element } from './element';
import { replaceInText } from './replace-in-text';

export const FACT_ID: RegExp = /\b[A-Z]{2,4}-\d+\b/g;

const ID_OR_RANGE = `${FACT_ID.source}(?:\\s+to\\s+${FACT_ID.source})?`;
const ID_LIST = `${ID_OR_RANGE}(?:(?:,|\\s+and)\\s+${ID_OR_RANGE})*`;
/** Parentheses that hold only IDs, or the IDs that follow something else in them, as in (ZOOKEEPER-4643, LS-3). */
const CITATION = new RegExp(`\\s*\\(${ID_LIST}\\)|(?<!${FACT_ID.source}),\\s+${ID_LIST}(?=\\))`, 'g');

export default function remarkFacts() {
  return (tree: Root, page: VFile): void => {
    if (projectPath(page.path).endsWith('/facts.md')) anchorRows(tree, allFacts());
    else
      replaceInText(tree, CITATION, SKIPPED_NODE_TYPES, ([citation], text) =>
        atLocation(page, text, () => sourceMarks(citation)),
      );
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

/** One mark for each ID or range. Its text is hidden on the screen, and serves the search and the printed page. */
function sourceMarks(citation: string): PhrasingContent[] | null {
  const marks: PhrasingContent[] = [];
  for (const [cited] of citation.matchAll(new RegExp(ID_OR_RANGE, 'g'))) {
    const ids = cited.split(/\s+to\s+/);
    const [first] = ids.map(factProperties);
    if (!first) return null;
    const label = ids.join(' to ');
    const text = `${label}${ids.length > 1 ? ', of which the first is' : ''}: ${first['data-text']}`;
    const properties = { ...first, 'data-text': text, 'data-mark': label };
    marks.push(element('fact-ref', properties, [{ type: 'text', value: ` (${label})` }]));
  }
  return marks;
}

/** In headings, a link would become part of the table of contents. */
const SKIPPED_NODE_TYPES = new Set(['link', 'linkReference', 'heading', 'fact-id', 'fact-ref']);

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
