/** Adds a tooltip and a link to the first use of each glossary term on a page. */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { projectPath } from '../book';
import { glossary, termId } from '../glossary';
import { element } from './element';
import { replaceInText } from './replace-in-text';

export default function remarkGlossary() {
  return (tree: Root, page: VFile): void => {
    if (!/^(chapters\/.*\.mdx|labs\/)/.test(projectPath(page.path))) return;
    const seen = new Set<string>();
    replaceInText(tree, TERM_PATTERN, SKIPPED_NODE_TYPES, ([word]) => {
      const entry = definitions.get(word);
      if (entry === undefined || seen.has(entry.term)) return null;
      seen.add(entry.term);
      const properties = { 'data-href': `/glossary#${termId(entry.term)}`, 'data-text': entry.meaning };
      return element('glossary-term', properties, [{ type: 'text', value: word }]);
    });
  };
}

const SKIPPED_NODE_TYPES = new Set([
  'link',
  'linkReference',
  'heading',
  'table',
  'fact-ref',
  'mdxJsxFlowElement',
  'mdxJsxTextElement',
]);

const definitions = new Map(
  glossary.flatMap((entry) => [entry.term, ...(entry.aliases ?? [])].map((word) => [word, entry])),
);

/** Longer terms come first, so that "session timeout" does not match as "session". */
const TERM_PATTERN = new RegExp(
  `\\b(${[...definitions.keys()].sort((a, b) => b.length - a.length).join('|')})(?![\\w-]|\\.\\w)`,
  'g',
);
