import { expect, test } from 'vitest';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { walkSubtree } from '#commands/shell/subtree-walk.js';

test('walks a subtree that is deeper than the call stack', async () => {
  const depth = 20_000;
  const client = { getChildren: async (path: string) => ({ children: path.length < 2 * depth ? ['d'] : [] }) };
  let deepest = 0;
  for await (const node of walkSubtree(client as ZooKeeper, '/')) deepest = node.depth;
  expect(deepest).toBe(depth);
});
