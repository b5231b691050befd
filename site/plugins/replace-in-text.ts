/** Replaces pattern matches in a page's prose with Markdown nodes. */
import type { PhrasingContent, Root, Text } from 'mdast';
import { SKIP, visit } from 'unist-util-visit';

/**
 * @param pattern must have the `g` flag
 * @param skippedTypes node types to leave unchanged
 * @param replacer returns null to keep the matched text
 */
export function replaceInText(
  tree: Root,
  pattern: RegExp,
  skippedTypes: ReadonlySet<string>,
  replacer: (match: RegExpExecArray, text: Text) => PhrasingContent | PhrasingContent[] | null,
): void {
  visit(tree, (node, index, parent) => {
    if (skippedTypes.has(node.type)) return SKIP;
    if (node.type !== 'text' || parent === undefined || index === undefined) return undefined;
    const pieces: PhrasingContent[] = [];
    let offset = 0;
    for (const match of node.value.matchAll(pattern)) {
      const piece = replacer(match, node);
      if (piece === null) continue;
      if (match.index > offset) pieces.push({ type: 'text', value: node.value.slice(offset, match.index) });
      pieces.push(...[piece].flat());
      offset = match.index + match[0].length;
    }
    if (pieces.length === 0) return undefined;
    if (offset < node.value.length) pieces.push({ type: 'text', value: node.value.slice(offset) });
    parent.children.splice(index, 1, ...pieces);
    return index + pieces.length;
  });
}
