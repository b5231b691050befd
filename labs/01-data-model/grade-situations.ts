/** The situations that the contracts of lab 01 distinguish, which the differential test must reach. */
import type { DataTree } from '#01-data-model/data-tree.js';
import { looksLikeTtl } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ACL } from '#05-jute/records/data.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { reach } from '../runner/checks/situations.js';

export interface Step {
  readonly call: 'restoreNode' | 'createNode' | 'setData' | 'setAcl' | 'deleteNode' | 'killSession';
  readonly path: string;
  readonly owner: SessionId;
  readonly data: string | null;
  readonly acl: ACL[] | null;
  /** The zxid of the transaction. */
  readonly at: number;
  /** A version, or the `cversion` of a node in a snapshot. */
  readonly count: number;
  readonly parentCVersion: number;
  /** The session that is closed. */
  readonly session: SessionId;
  /** The paths listed in a closeSession transaction. */
  readonly paths: readonly string[] | null;
}

export const TREE_SITUATIONS = {
  negativeSession: 'an ephemeral node whose session id is negative',
  ttlDisabled: 'an owner that looks like a TTL, on a server without TTL nodes',
  noParent: 'a create under a missing parent',
  existsUnderOldParent: 'a create of an existing node whose parent is out of date',
  parentIsNewer: 'a create under a parent that already reflects it',
  legacyCreate: 'a create from a log written before 3.4',
  wrappedCreate: 'a create whose parentCVersion has wrapped around',
  olderWrite: 'a setData that is older than the node',
  goneUnderOldParent: 'a delete of a missing node whose parent is out of date',
  olderDelete: "a delete that is older than the parent's pzxid",
  subtree: 'a delete of a node that has children',
  noList: 'a session with nodes closes without a list',
  emptyList: 'a session with nodes closes with an empty list',
  listedAndUnlisted: 'a session closes with both listed and unlisted nodes',
  listedParentGone: 'a session closes, and the parent of a listed node is gone',
} as const;

/** Call this before the step is applied. */
export function countSituations(step: Step, tree: DataTree): void {
  const { call, path, owner, at, count, parentCVersion, session, paths } = step;
  const node = tree.get(path);
  const parent = tree.get(parentPath(path));
  const reachIf = (hasOccurred: boolean | undefined, situation: keyof typeof TREE_SITUATIONS): void => {
    if (hasOccurred) reach(TREE_SITUATIONS[situation]);
  };
  if (call === 'createNode') {
    reachIf(parent === undefined, 'noParent');
    if (parent === undefined) return;
    reachIf(!node && owner < 0n && !looksLikeTtl(owner) && tree.kind(owner) === 'ephemeral', 'negativeSession');
    reachIf(!node && looksLikeTtl(owner) && !tree.hasExtendedTypes, 'ttlDisabled');
    reachIf(node && parent.cversion < parentCVersion, 'existsUnderOldParent');
    reachIf(parentCVersion >= 0 && parent.cversion >= parentCVersion, 'parentIsNewer');
    reachIf(parentCVersion === -1, 'legacyCreate');
    reachIf(parentCVersion < -1, 'wrappedCreate');
  } else if (call === 'setData') {
    reachIf(node && node.version > count && node.mzxid > at, 'olderWrite');
  } else if (call === 'deleteNode') {
    reachIf(!node && parent && parent.pzxid < at, 'goneUnderOldParent');
    reachIf(parent && parent.pzxid > at, 'olderDelete');
    reachIf(node && node.childCount > 0, 'subtree');
  } else if (call === 'killSession') {
    const owned = [...tree.ephemerals(session)];
    const listedCount = owned.filter((each) => paths?.includes(each)).length;
    reachIf(owned.length > 0 && paths === null, 'noList');
    reachIf(owned.length > 0 && paths?.length === 0, 'emptyList');
    reachIf(listedCount > 0 && listedCount < owned.length, 'listedAndUnlisted');
    reachIf(
      paths?.some((each) => tree.get(parentPath(each)) === undefined),
      'listedParentGone',
    );
  }
}
