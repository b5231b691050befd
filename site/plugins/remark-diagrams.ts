/** Replaces each `mermaid` fence with its SVG, so that readers download no layout engine. An invalid one fails the build. */
import type { Code, Parent, Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { projectPath } from '../book';
import { locatedError } from './citation';
import { deferredFileOf, diagramsIn } from './diagrams/deferred';
import { renderDiagram } from './diagrams/render';
import { element } from './element';

export default function remarkDiagrams() {
  return async (tree: Root, page: VFile): Promise<void> => {
    const fences: { readonly fence: Code; readonly parent: Parent }[] = [];
    visit(tree, 'code', (fence, _index, parent) => {
      if (fence.lang === 'mermaid' && parent !== undefined) fences.push({ fence, parent });
    });
    const file = deferredFileOf(projectPath(page.path));
    const found = diagramsIn(String(page.value));
    for (const [index, { fence, parent }] of fences.entries()) {
      const draw = (): Promise<string> =>
        renderDiagram(fence.value, index + 1).catch((error: Error) => {
          throw locatedError(page, fence, `Mermaid cannot draw the diagram that starts here. ${error.message}`);
        });
      const number = { 'data-number': String(index + 1) };
      parent.children[parent.children.indexOf(fence)] =
        file !== null && found[index] === fence.value
          ? element('deferred-diagram', { ...number, 'data-file': file })
          : element('svg-diagram', { ...number, 'data-svg': await draw() });
    }
  };
}
