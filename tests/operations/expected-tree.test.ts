import { expect, test } from 'vitest';
import { ExpectedTree } from '#tests/operations/expected-tree.js';

const differences = (tree: ExpectedTree, actual: Record<string, string>): string[] =>
  tree.differencesFrom(new Map(Object.entries(actual)));

test('a lost create, update or delete is reported, and so is a znode that no client wrote', () => {
  const tree = new ExpectedTree();
  for (const path of ['/created', '/updated', '/deleted']) tree.onAcknowledged(path, 'old');
  tree.onAcknowledged('/updated', 'new');
  tree.onAcknowledged('/deleted', null);
  expect(differences(tree, { '/created': 'old', '/updated': 'new' })).toEqual([]);
  expect(differences(tree, { '/updated': 'old', '/deleted': 'old', '/other': 'old' })).toEqual([
    '/created is missing',
    '/updated has the wrong data',
    '/deleted should not exist',
    '/other should not exist',
  ]);
});

test('a write without a reply may or may not have taken effect, but not in an earlier copy', () => {
  const tree = new ExpectedTree();
  tree.onAcknowledged('/a', 'old');
  const backup = new ExpectedTree(tree);
  tree.onSent('/a', 'new');
  expect(differences(tree, { '/a': 'old' })).toEqual([]);
  expect(differences(tree, { '/a': 'new' })).toEqual([]);
  expect(differences(tree, {})).toEqual(['/a is missing']);
  expect(differences(backup, { '/a': 'new' })).toEqual(['/a has the wrong data']);
  expect([tree.settledPaths(), backup.settledPaths()]).toEqual([[], ['/a']]);
});
