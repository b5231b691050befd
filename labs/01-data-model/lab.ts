import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'The data tree and its Stat',
  goal: 'Create, update and delete znodes so that every Stat field is correct, even after a restart.',
  file: 'data-tree.ts',
  effortMinutes: [60, 120],
  after: [],
  points: 28,
  simulations: ['two-updates', 'free-play'],
  gaps: [
    {
      id: '01.1',
      title: 'Building the Stat',
      hints: [
        'Eight of the eleven fields are copied. Copy each by name, because a DataNode uses getters and `...node` skips those. The doc comment lists the other three.',
        'The node knows how many children were created (its cversion) and how many exist now (childCount). How many were deleted? How many changes is that in total?',
        '`kind` decodes the owner field, which is a session ID for only one of the four kinds. To wrap a result to 32 bits, as on the wire, append `| 0`.',
      ],
    },
    {
      id: '01.2',
      title: 'Creating a node',
      hints: [
        'Look up the parent first, because nothing may change if it is missing. `require` throws the right error.',
        'The parent has two fields to update, under a single condition. Leave both unchanged if the parent has already reached this cversion.',
        "If the node exists, this is a replay. The parent may still need updating, so do that before you check for the node. Then replace the node's ACL and throw NodeExists.",
        '`acls.acquire` returns the ACL ID for a new DataNode, and `insert` does the rest. Notify the listener last, with the ACLs of the node and its parent.',
      ],
    },
    {
      id: '01.3',
      title: 'Updating a node',
      hints: [
        'The new version is a parameter, computed when the transaction was prepared. During replay, the node may already have a later version than you expect.',
        "`replaceData` and `replaceAcl` update the node and the tree's bookkeeping, but not the Stat. Which fields does a client see change after setData, and which after setACL?",
        'A watch on a node fires when its data changes. An ACL change does not trigger it.',
      ],
    },
    {
      id: '01.4',
      title: 'Deleting a node',
      hints: [
        'Only one field of the parent changes. Its stored cversion counts only creates. The cversion that clients see is derived from the number of children, so it increases automatically.',
        'During replay the parent may be newer or older than this delete. It may be older even if the node is already gone, so update it before you look up the node.',
        'The listener needs the ACL that the node had. `remove` may evict that ACL from the cache.',
      ],
    },
    {
      id: '01.5',
      title: 'Closing a session',
      hints: [
        'The transaction lists the paths, and every server must delete them in that order. `deleteNode` does everything that each one needs.',
        'During replay some of the nodes are already gone, and deleteNode throws. The remaining ones must still be deleted.',
        'deleteNode modifies the set that `ephemerals` returns, so copy it first. The session may own nodes that are not in the list. Delete those last, and return their paths.',
      ],
    },
  ],
});
