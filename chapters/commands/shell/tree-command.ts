/** A node with all that is below it, to look at. */
import type { Buffer } from 'node:buffer';
import { dataJson, type JsonData } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { nodeOf, walk } from '#commands/shell/subtree-walk.js';

const LONGEST_SHOWN = 60;

export const tree: ShellCommand = {
  usage: 'path',
  about: 'a node and all below it as a tree, with what they hold',
  leastWords: 1,
  async run({ client, words: [path = ''], print }) {
    const nodes: { path: string; data: JsonData }[] = [];
    /** Of each depth: whether another child follows. */
    const lines: boolean[] = [];
    const pending: string[][] = [];
    const hidden = new Set<string>();
    for await (const node of walk(client, path, { onUnreadable: (unreadable) => hidden.add(unreadable) })) {
      const data = hidden.has(node.path) ? null : ((await nodeOf(client, node.path))?.data ?? null);
      const siblings = pending[node.depth - 1];
      siblings?.shift();
      lines[node.depth] = (siblings?.length ?? 0) > 0;
      pending[node.depth] = [...node.children];
      const stems = lines.slice(1, node.depth).map((isOpen) => (isOpen ? '│  ' : '   '));
      const branch = node.depth === 0 ? '' : `${stems.join('')}${lines[node.depth] ? '├─ ' : '└─ '}`;
      const name = node.depth === 0 ? node.path : node.path.slice(node.path.lastIndexOf('/') + 1);
      print(`${branch}${name}${hidden.has(node.path) ? '  (you may not read it)' : shortData(data)}`);
      nodes.push({ path: node.path, data: dataJson(data) });
    }
    return nodes;
  },
};

function shortData(data: Buffer | null): string {
  if (data === null || data.length === 0) return '';
  const json = dataJson(data);
  if (typeof json !== 'string') return `  (${data.length} bytes)`;
  const line = json.replaceAll(/\s+/g, ' ');
  return `  ${line.length > LONGEST_SHOWN ? `${line.slice(0, LONGEST_SHOWN)}…` : line}`;
}
