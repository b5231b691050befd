/** Collects each page's text for the search index as the page is compiled. Each heading down to level 3 begins a section. */
import type { Nodes, Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { projectPath } from '../book';
import type { StepsData } from '../src/components/trace/format';
import { MAX_SECTION_DEPTH, markAnswer, type Section } from '../src/search/index-format';
import type { ChapterFooterData } from './remark-chapter-footer';

/** By the page's path in the project. The first section, above any such heading, has no heading of its own. */
export const pageSections: Map<string, readonly Section[]> = new Map();

/** The nodes whose children are words of one sentence, and need no space between them. */
const INLINE_PARENTS = /^(paragraph|heading|tableCell|emphasis|strong|link|linkReference|fact-ref|glossary-term)$/;

/** Runs after Docusaurus's own plugins, which give the headings their IDs. */
export default function remarkSections() {
  return (tree: Root, page: VFile): void => {
    const sections = [{ heading: '', anchor: '', blocks: [] as Nodes[] }];
    // A tour contains its prose and headings.
    const blocks = tree.children.flatMap((node): Nodes[] =>
      'data-trace' in propertiesOf(node) && 'children' in node ? node.children : [node],
    );
    for (const node of blocks) {
      if (node.type === 'heading' && node.depth > 1 && node.depth <= MAX_SECTION_DEPTH)
        sections.push({ heading: textOf(node), anchor: String(propertiesOf(node).id), blocks: [] });
      else sections.at(-1)?.blocks.push(node);
    }
    pageSections.set(
      projectPath(page.path),
      sections.map(({ heading, anchor, blocks }) => [
        heading,
        anchor,
        blocks.map(textOf).join(' ').replace(/\s+/g, ' ').trim(),
        blocks.flatMap(boldTextsOf),
      ]),
    );
  };
}

/** The book sets a term in bold where it defines it, and so the first sentence of an item. Numbers are only highlighted. */
function boldTextsOf(block: Nodes): string[] {
  const texts: string[] = [];
  visit(block, 'strong', (node) => {
    // Without a citation in parentheses.
    texts.push(textOf(node).replace(/ \(.*\)/, ''));
  });
  return texts.filter((text) => /[a-z]/i.test(text));
}

/** A figure has its description here, because its labels would make unreadable excerpts. */
export function textOf(node: Nodes): string {
  if (node.type === 'text' || node.type === 'inlineCode' || node.type === 'code') return node.value;
  // The title is indexed apart, and so is each row of a table of facts.
  const isTitle = node.type === 'heading' && node.depth === 1;
  if (isTitle || (node.type === 'tableRow' && 'id' in propertiesOf(node)) || !('children' in node)) return '';
  const own = textsOfComponent(node);
  return [...own, ...node.children.map(textOf)].join(INLINE_PARENTS.test(node.type) ? '' : ' ');
}

/** What a listing, a figure, a trace, a chapter's list of files or a prediction question shows from its properties. */
function textsOfComponent(node: Nodes): string[] {
  const {
    'data-code': code,
    'data-gaps': gaps,
    'data-description': description,
    'data-foot': footer,
    'data-steps': steps,
  } = propertiesOf(node);
  if (typeof code === 'string') return [gaps ? markAnswer(code) : code];
  if (typeof description === 'string') return [description];
  if (typeof steps === 'string')
    return (JSON.parse(steps) as StepsData).steps
      .flatMap(({ caption, apache, ours, difference }) => [
        caption,
        apache?.name,
        apache?.notes,
        ours?.name,
        difference,
      ])
      .flatMap((texts) => texts ?? [])
      .map((text) => text.replaceAll('`', ''));
  if (typeof footer === 'string')
    return (JSON.parse(footer) as ChapterFooterData).files.flatMap(({ name, summary, apache }) => [
      name,
      summary,
      ...apache,
    ]);
  if (node.type !== 'mdxJsxFlowElement' || node.name !== 'Predict') return [];
  // The options are an expression: an array of quoted strings.
  return node.attributes.map(({ value }) =>
    typeof value === 'string' ? value : (value?.value.replace(/^\d+$|[[\]]|['"](?!\w)|(?<!\w)['"]/g, '') ?? ''),
  );
}

const propertiesOf = ({ data }: Nodes): Readonly<Record<string, unknown>> => data?.hProperties ?? {};
