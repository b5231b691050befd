import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'An eventually consistent tree cache',
  goal: 'Keep a copy of a subtree in sync with the server, although watch events carry no data and are lost during a disconnect.',
  file: 'cached-tree.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 34,
  isClientSide: true,
  simulations: ['stale-cache'],
  gaps: [
    {
      id: '13.1',
      title: 'Applying a read',
      hints: [
        'There are four cases: the parent is not cached; the node is new; it is the same node, but its data has been updated; or it is unchanged, and nothing is emitted.',
        'A node that was deleted and recreated has the same path and may have the same data. Only `czxid` distinguishes the two.',
        'If it is a different node, the descendants of the old one are gone too. `remove` takes care of that, and `insert` adds the new node.',
      ],
    },
    {
      id: '13.2',
      title: 'Removing a subtree',
      hints: [
        'ZooKeeper never deletes a node that has children. In what order can a subtree have been deleted?',
        'A subscriber that receives "removed" may inspect `nodes`. What must be true by then?',
      ],
    },
    {
      id: '13.3',
      title: 'Handling watch events',
      hints: [
        "An event does not carry the node's data, so there is nothing to apply yet. Record the path in `dirty` so that it is reread.",
        'After a reconnect, which nodes may have changed? And which may have children that you have never seen? That is what `needsListing` is for.',
        '`NodeChildrenChanged` does not name the child, so only a listing can find it.',
        'The root may have been created during the disconnect. Mark it dirty even if it is not in `nodes`.',
      ],
    },
    {
      id: '13.4',
      title: 'Refreshing dirty paths',
      hints: [
        'An event can arrive while reads are in flight. If you clear `dirty` after the replies arrive, you lose that mark, and with it the change.',
        '`undefined` and `null` differ: the first means that there was no reply, the second that the node does not exist.',
        'Sorting paths lexicographically puts every parent before its children. Start all the reads before you await any of them.',
        'If you hold some reads back until others have finished, a reconnect can come in between. Their ancestors may then be stale again.',
        'List a node only if it is in `needsListing`, and read only the children that are not cached. They may have children of their own, so `refreshPath` can call itself.',
        'If a read or a listing gets no reply, put the path back in `dirty`. After a failed listing, it must also still be in `needsListing`.',
      ],
    },
  ],
});
