/** Replaces each `mermaid` fence with its SVG, so that readers download no layout engine. An invalid one fails the build. */
import type { Code, Parent, Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { locatedError } from './citation';
import { renderDiagram } from './diagrams/render';
import { element } from './element';

export default function remarkDiagrams() {
  return async (tree: Root, page: VFile): Promise<void> => {
    const fences: { readonly fence: Code; readonly parent: Parent }[] = [];
    visit(tree, 'code', (fence, _index, parent) => {
      if (fence.lang === 'mermaid' && parent !== undefined) fences.push({ fence, parent });
    });
    for (const [index, { fence, parent }] of fences.entries()) {
      const number = String(index + 1);
      const svg = await renderDiagram(fence.value, `diagram-${number}`).catch((error: Error) => {
        throw locatedError(page, fence, `Mermaid cannot draw the diagram that starts here. ${error.message}`);
      });
      const diagram = element('svg-diagram', { 'data-svg': svg, 'data-number': number });
      parent.children[parent.children.indexOf(fence)] = diagram;
    }
  };
}
