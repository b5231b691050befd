/**
 * Locks nodes whose ACL is missing from a fuzzy snapshot. If a node's ACL changed during a snapshot, earlier Zoowalk
 * versions wrote it without any ACL and relied on the log to repair it. A node without an ACL is open to everyone, so
 * such nodes are locked when the log is missing.
 */
import type { Log } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import { ANYONE_ID_UNSAFE } from '#06-network-protocol/znode/acls.js';

const MAX_LOGGED_PATHS = 20;

/** Denies all access to each node that has no ACL although one was set: a client cannot set an empty ACL. */
export function lockNodesWithLostAcl(tree: DataTree, log: Pick<Log, 'warn'>): void {
  const paths: string[] = [];
  const nodes = tree.walk();
  for (let node = nodes.next(); node !== undefined; node = nodes.next()) {
    if (node.aclId !== OPEN_UNSAFE_ACL_ID || node.aversion <= 0) continue;
    tree.setAcl(node.path, [{ perms: 0, id: { ...ANYONE_ID_UNSAFE } }], node.aversion);
    paths.push(node.path);
  }
  nodes.end();
  if (paths.length === 0) return;
  const more = paths.length > MAX_LOGGED_PATHS ? ` and ${paths.length - MAX_LOGGED_PATHS} more` : '';
  log.warn(
    `the snapshot lacks the ACL of ${paths.slice(0, MAX_LOGGED_PATHS).join(', ')}${more}, so all access to these nodes is denied. ` +
      'Set their ACLs again as the superuser (DigestAuthenticationProvider.superDigest).',
  );
}
