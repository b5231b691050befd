import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyTree, removeTree } from '#runtime/node/file-tree.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';

function createTree(): string {
  const root = join(testDirectory(), 'José 测试 [a] (1)');
  mkdirSync(join(root, 'a', 'empty'), { recursive: true });
  for (const name of ['kept', 'skipped']) writeFileSync(join(root, 'a', name), name);
  return root;
}

test('copies what the filter includes, and creates the parents', () => {
  const root = createTree();
  copyTree(join(root, 'a'), join(root, 'b', 'é'), (path) => !path.endsWith('skipped'));
  copyTree(join(root, 'a', 'kept'), join(root, 'c', 'é'));
  expect(readdirSync(join(root, 'b', 'é')).sort()).toEqual(['empty', 'kept']);
  expect(readdirSync(join(root, 'c'))).toEqual(['é']);
});

test('leaves out a link that leads nowhere', () => {
  const root = createTree();
  symlinkSync(join(root, 'missing'), join(root, 'a', 'empty', '.#lock'), 'junction');
  copyTree(join(root, 'a'), join(root, 'b'));
  expect(readdirSync(join(root, 'b', 'empty'))).toEqual([]);
});

test('removes a tree, but not what it links to, and accepts a missing path', () => {
  const [root, linked] = [createTree(), createTree()];
  symlinkSync(linked, join(root, 'node_modules'), 'junction');
  removeTree(root);
  removeTree(root);
  expect([existsSync(root), existsSync(join(linked, 'a', 'kept'))]).toEqual([false, true]);
});
