/** What the members of an ensemble show of one tree, which has to be the same. */
import { expect } from 'vitest';
import { CONFIG_PATH } from '#01-data-model/reserved-paths.js';
import { openSession } from '#testing/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#testing/clients/tree-image.js';
import type { EnsembleUnderTest } from '#testing/processes/ensemble-under-test.node.js';

/**
 * Reads the whole tree from every member, after all that was written before. The configuration is left out: each member
 * writes it down for itself, at a time of its own.
 * @returns the tree, when all of them show the same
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
