/** Reads a server's whole tree as a client sees it, for comparison with another server's. */
import type { Stat } from '#05-jute/records/data.js';
import type { RawSession } from '#tests/clients/raw-session.node.js';

export interface NodeImage {
  /** Base64, or null if the node's data is null. */
  readonly data: string | null;
  /** Entries as `scheme:id=perms`, in ACL order. */
  readonly acl: readonly string[];
  readonly stat: Stat;
}

/** All nodes, keyed and sorted by path. */
export type TreeImage = Readonly<Record<string, NodeImage>>;

/** How many nodes are read in one pipelined batch. */
const BATCH_SIZE = 200;

/**
 * Reads the subtree at `root`, which must exist.
 * @param isExcluded selects descendants to skip, along with their subtrees
 * @param session needs READ on every node, and ADMIN wherever an ACL has a digest, which is otherwise masked
 * @throws {Error} (as a rejection) if a node cannot be read or the tree changes during the traversal
 */
export async function readTree(
  session: RawSession,
  root = '/',
  isExcluded: (path: string) => boolean = () => false,
): Promise<TreeImage> {
  const nodes = new Map<string, NodeImage>();
  let queue = [root];
  while (queue.length > 0) {
    const batch = queue.slice(0, BATCH_SIZE);
    const children = await readNodes(session, batch, nodes);
    queue = [...queue.slice(BATCH_SIZE), ...children.filter((path) => !isExcluded(path))];
  }
  return Object.fromEntries([...nodes].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** @returns the paths of their children */
async function readNodes(session: RawSession, paths: string[], into: Map<string, NodeImage>): Promise<string[]> {
  for (const path of paths) {
    session.send('getData', { path, watch: false });
    session.send('getACL', { path });
    session.send('getChildren', { path, watch: false });
  }
  const childPaths: string[] = [];
  for (const path of paths) {
    const data = session.decodeReply('getData', await session.reply()).response;
    const acl = session.decodeReply('getACL', await session.reply()).response;
    const children = session.decodeReply('getChildren', await session.reply()).response?.children;
    if (!data || !acl || !children) throw new Error(`cannot read the data, ACL and children of ${path}`);
    into.set(path, {
      data: data.data?.toString('base64') ?? null,
      acl: (acl.acl ?? []).map(({ perms, id }) => `${id.scheme}:${id.id}=${perms}`),
      stat: data.stat,
    });
    for (const name of children) childPaths.push(path === '/' ? `/${name}` : `${path}/${name}`);
  }
  return childPaths;
}
