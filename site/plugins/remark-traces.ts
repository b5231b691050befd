/** Tells each `<Trace>` its chapter, and fails the build on one that generate/traces.ts has not found. */
import type { Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { chapters, projectPath } from '../book';
import { atLocation } from './citation';

export default function remarkTraces() {
  return (tree: Root, page: VFile): void => {
    visit(tree, ['mdxJsxFlowElement', 'mdxJsxTextElement'], (node) => {
      if (!('attributes' in node) || node.name !== 'Trace') return;
      atLocation(page, node, () => {
        const chapter = chapters.find((each) => each.page === projectPath(page.path));
        const line = String(page.value).split('\n')[(node.position?.start.line ?? 0) - 1] ?? '';
        if (chapter === undefined || !line.startsWith('<Trace scenarios="'))
          throw new Error('write <Trace scenarios="…" /> at the start of a line in a chapter');
        node.attributes.push({ type: 'mdxJsxAttribute', name: 'chapter', value: chapter.folder });
      });
    });
  };
}
