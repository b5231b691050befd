/**
 * A trie of paths that finds the longest stored prefix of a path in a single pass, at any depth. The server no
 * longer uses it, but a learner's file from an earlier starter may import it.
 */
export class PathTrie {
  private readonly root: TrieNode = { isTerminal: false, children: new Map() };

  add(path: string): void {
    let node = this.root;
    for (const name of splitPath(path)) {
      const child: TrieNode = node.children.get(name) ?? { isTerminal: false, children: new Map() };
      node.children.set(name, child);
      node = child;
    }
    node.isTerminal = true;
  }

  delete(path: string): void {
    let node = this.root;
    // The topmost edge that leads only to this path, and can therefore be pruned.
    let branch = { from: this.root, name: '' };
    for (const name of splitPath(path)) {
      const child = node.children.get(name);
      if (!child) return;
      if (node === this.root || node.isTerminal || node.children.size > 1) branch = { from: node, name };
      node = child;
    }
    node.isTerminal = false;
    if (node.children.size === 0) branch.from.children.delete(branch.name);
  }

  /** @returns the longest stored path that equals `path` or is an ancestor of it, or null */
  longestPrefix(path: string): string | null {
    let node: TrieNode | undefined = this.root;
    let matchLength = 0;
    for (let start = 1; start <= path.length; ) {
      const slash = path.indexOf('/', start);
      const end = slash < 0 ? path.length : slash;
      node = node.children.get(path.slice(start, end));
      if (!node) break;
      if (node.isTerminal) matchLength = end;
      start = end + 1;
    }
    return matchLength === 0 ? null : path.slice(0, matchLength);
  }
}

interface TrieNode {
  isTerminal: boolean;
  readonly children: Map<string, TrieNode>;
}

const splitPath = (path: string): string[] => path.slice(1).split('/');
