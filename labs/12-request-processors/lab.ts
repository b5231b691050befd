import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Outstanding changes',
  goal: 'Validate each request against the effects of all earlier ones, even before they are applied, and roll back requests that fail.',
  file: 'outstanding-changes.ts',
  effortMinutes: [60, 120],
  after: ['01'],
  points: 36,
  simulations: ['outstanding-write'],
  gaps: [
    {
      id: '12.1',
      title: 'Adding and finding change records',
      hints: [
        'There are two places to look: the outstanding records and the tree. Which one is more recent?',
        'A record that says the node will not exist is a definitive answer. The tree still contains the node at that point, so do not fall back to it.',
        '`recordFromTree` creates a record from a node in the tree, and `nextRecord` makes a modifiable copy. Before `add` stores a record in `newest`, save the previous entry in `replaced`.',
        'Creating a child increments cversion, and deleting one does not. Both set pzxid to the zxid of their transaction.',
      ],
    },
    {
      id: '12.2',
      title: 'Rolling back a failed request',
      hints: [
        'At the start of a request there is nothing to roll back, so `replaced` must be empty.',
        'Undo the records in reverse order. If a request added two records for one path, the second replaced the first.',
        'Undoing a record takes three steps: restore the previous entry in `newest` (an older record, or none), remove the record from the list, and remove its entry from `replaced`.',
        'A KeeperException is an error to report to the client. Any other exception is a bug in the server, and must propagate.',
      ],
    },
    {
      id: '12.3',
      title: 'Atomic multi',
      hints: [
        'A step automatically sees the effects of the earlier steps, because their records have already been added.',
        'After the first failure, no more steps are prepared, but each still needs its own result.',
        'The records of the steps before the failed one are rolled back too. Their transactions stay in the result, to show which steps would have succeeded.',
      ],
    },
    {
      id: '12.4',
      title: 'Releasing applied records',
      hints: [
        'The records are in zxid order, oldest first. The applied ones are therefore at the front, and `head` marks where the outstanding ones start.',
        'One transaction can have many records, and several transactions can be applied between two calls.',
        'Delete a record from `newest` only if it is still the entry for its path. A later transaction may have replaced it.',
        'An array that is never trimmed grows without bound, and one that is trimmed on every call is copied on every call. Clear it when no records are outstanding, and otherwise trim it only occasionally.',
      ],
    },
    {
      id: '12.5',
      title: 'The ephemeral nodes of a session',
      hints: [
        "Start with a copy of the session's ephemeral nodes in the tree. Then go through the records, oldest first.",
        'A record that deletes a node removes its path, whichever session made the request. A record for a node owned by this session adds its path.',
        'Another session may delete a node and re-create it. The path is the same, but this session does not own it. Processing the records in order handles that without a special case.',
      ],
    },
  ],
});
