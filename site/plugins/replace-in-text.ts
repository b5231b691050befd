/** Finds words in the sentences of a page, and puts something in their place. */
import type { PhrasingContent, Root, Text } from 'mdast';
import { SKIP, visit } from 'unist-util-visit';

/**
 * @param pattern with the flag g
 * @param notIn types of nodes that are left as they are
 * @param instead null: the words stay
 */
export function replaceInText(
  tree: Root,
  pattern: RegExp,
  notIn: ReadonlySet<string>,
  instead: (match: RegExpExecArray, text: Text) => PhrasingContent | null,
): void {
  visit(tree, (node, index, parent) => {
    if (notIn.has(node.type)) return SKIP;
    if (node.type !== 'text' || parent === undefined || index === undefined) return undefined;
    const pieces: PhrasingContent[] = [];
    let at = 0;
    for (const match of node.value.matchAll(pattern)) {
      const piece = instead(match, node);
      if (piece === null) continue;
      if (match.index > at) pieces.push({ type: 'text', value: node.value.slice(at, match.index) });
      pieces.push(piece);
      at = match.index + match[0].length;
    }
    if (pieces.length === 0) return undefined;
    if (at < node.value.length) pieces.push({ type: 'text', value: node.value.slice(at) });
    parent.children.splice(index, 1, ...pieces);
    return index + pieces.length;
  });
}
