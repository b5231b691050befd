/** Checks that every running member serves the acknowledged writes after a sync, and that the members agree on the rest. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type NodeImage, readTree, type TreeImage } from '#tests/clients/tree-image.js';
import { Violation } from '#tests/faults/violation.node.js';
import type { Deployment } from '#tests/operations/deployment.node.js';
import type { ExpectedTree } from '#tests/operations/expected-tree.js';

const MAX_EXAMPLES = 3;

export const fingerprint = (base64: string): string => createHash('sha1').update(base64).digest('base64');

/** @throws {Violation} (as a rejection) */
export async function checkTrees(deployment: Deployment, expected: ExpectedTree): Promise<void> {
  const leader = await deployment.waitForLeader();
  const describe = (id: number): string =>
    `member ${id} (${deployment.programOf(id) === 'apache' ? 'Apache' : 'Zoowalk'})`;
  const leaderTree = await readSyncedTree(deployment, leader);
  const problems: string[] = [];
  for (const id of deployment.running) {
    const tree = id === leader ? leaderTree : await readSyncedTree(deployment, id);
    const values = new Map(Object.entries(tree).map(([path, { data }]) => [path, fingerprint(data ?? '')]));
    const lost = expected.differencesFrom(values);
    const wrong = lost.length > 0 ? lost : disagreements(tree, leaderTree);
    const examples = wrong.slice(0, MAX_EXAMPLES).join(', ');
    if (wrong.length > 0)
      problems.push(`${describe(id)} serves ${values.size} znodes and gets ${wrong.length} wrong: ${examples}`);
  }
  if (problems.length > 0) throw new Violation('data', [`the leader is ${describe(leader)}`, ...problems].join('\n'));
}

/** Reads the znodes that clients have created. */
async function readSyncedTree(deployment: Deployment, id: number): Promise<TreeImage> {
  using session = await deployment.connect(id);
  await session.ok('sync', { path: '/' });
  const { '/': _root, ...tree } = await readTree(session, '/', (path) => path === '/zookeeper');
  await session.close();
  return tree;
}

function disagreements(tree: TreeImage, leaderTree: TreeImage): string[] {
  return Object.keys({ ...tree, ...leaderTree })
    .filter((path) => !isDeepStrictEqual(comparable(tree[path]), comparable(leaderTree[path])))
    .map((path) => `${path} differs from the leader's`);
}

/** Leaves out the fields that track the children, which a fuzzy snapshot without its log does not keep consistent. */
function comparable(node: NodeImage | undefined): unknown {
  return node && { ...node, stat: { ...node.stat, cversion: 0, pzxid: 0n } };
}
