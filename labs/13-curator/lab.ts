import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A cache that misses nothing',
  goal: 'Keep a copy of a tree that others change, though events say little, and nobody tells what happens while a connection is lost.',
  file: 'cached-tree.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 27,
  isClientSide: true,
  gaps: [
    {
      id: '13.1',
      title: 'What is there now',
      hints: [
        'There are four cases: the parent is not here; the node is new; it is the same one with other data; it is the same, and nothing is told.',
        'A node that was deleted and created again has the same path, and may have the same data. Only `czxid` tells the two apart.',
        'When it is another node, what lay below the old one is gone with it. `remove` does that, and `insert` puts the new one there.',
      ],
    },
    {
      id: '13.2',
      title: 'What is gone',
      hints: [
        'ZooKeeper deletes no node that has children. In which order can a whole branch have gone?',
        'Who is told "removed" looks into `nodes`. What must be true by then?',
      ],
    },
    {
      id: '13.3',
      title: 'What an event means',
      hints: [
        'An event does not say what is there now. So there is nothing to take in, only something to be read: `dirty`.',
        'After a break, which nodes may have changed? And which may have children that you have never heard of? That is what `needsListing` is for.',
        'The root may have been created while nobody told you. It is marked even if it is not in `nodes`.',
      ],
    },
    {
      id: '13.4',
      title: 'Catching up',
      hints: [
        'An event may come while you read. If you empty `dirty` when the answers are there, its mark is lost, and so is the change.',
        '`undefined` is not `null`. One means that nobody has answered, the other that there is no node.',
        'A child that you find in a list may have children, too: `refreshPath` can call itself.',
        'Paths in the order of the alphabet have each parent before its children.',
      ],
    },
  ],
});
