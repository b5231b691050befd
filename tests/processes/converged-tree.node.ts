/** Checks that all members of an ensemble have converged on the same tree. */
import { expect } from 'vitest';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#tests/clients/tree-image.js';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

/**
 * Syncs and reads the whole tree from every member. It skips the config node, which each member writes locally at a
 * different time.
 * @returns the tree, if it is the same on all members
 */
export async function readConvergedTree(ensemble: EnsembleUnderTest): Promise<TreeImage> {
  const trees: TreeImage[] = [];
  for (const { clientPort } of ensemble.members.values()) {
    using session = await openSession(clientPort);
    await session.ok('sync', { path: '/' });
    trees.push(await readTree(session, '/', (path) => path === CONFIG_PATH));
  }
  const [first, ...others] = trees as [TreeImage, ...TreeImage[]];
  for (const other of others) expect(other).toEqual(first);
  return first;
}
