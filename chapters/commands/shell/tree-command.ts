/** The `tree` command, which draws a subtree. */
import type { Buffer } from 'node:buffer';
import { dataToJson, type JsonData } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { getDataOrNull, walkSubtree } from '#commands/shell/subtree-walk.js';

const MAX_PREVIEW_LENGTH = 60;

export const tree: ShellCommand = {
  usage: 'path',
  description: "draws a subtree, with a preview of each node's data",
  minArgs: 1,
  async run({ client, args: [path = ''], print, signal, outputClosed, progress }) {
    const nodes: { path: string; data: JsonData }[] = [];
    /** For each depth, whether the current node at that depth has a later sibling. */
    const hasNextSibling: boolean[] = [];
    const unvisitedCounts = [1];
    for await (const node of walkSubtree(client, path, { signal })) {
      if (node.readError) progress.skip(node.readError);
      if (outputClosed.aborted) break;
      const read = node.readError ? null : await getDataOrNull(client, node.path).catch(progress.skip);
      const data = read?.data ?? null;
      const laterSiblings = (unvisitedCounts[node.depth] ?? 0) - 1;
      unvisitedCounts[node.depth] = laterSiblings;
      unvisitedCounts[node.depth + 1] = node.children.length;
      hasNextSibling[node.depth] = laterSiblings > 0;
      const indents = hasNextSibling.slice(1, node.depth).map((isOpen) => (isOpen ? '│  ' : '   '));
      const branch = node.depth === 0 ? '' : `${indents.join('')}${hasNextSibling[node.depth] ? '├─ ' : '└─ '}`;
      const name = node.depth === 0 ? node.path : node.path.slice(node.path.lastIndexOf('/') + 1);
      print(`${branch}${name}${node.readError ? '  (no read permission)' : formatPreview(data)}`);
      nodes.push({ path: node.path, data: dataToJson(data) });
    }
    return nodes;
  },
};

function formatPreview(data: Buffer | null): string {
  if (data === null || data.length === 0) return '';
  const json = dataToJson(data);
  if (typeof json !== 'string') return `  (${data.length} bytes)`;
  const line = json.replaceAll(/\s+/g, ' ');
  return `  ${line.length > MAX_PREVIEW_LENGTH ? `${line.slice(0, MAX_PREVIEW_LENGTH)}…` : line}`;
}
