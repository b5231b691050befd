import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Client-side load balancing',
  goal: 'Distribute calls among workers that join and leave, even though the list is stale and calls fail.',
  file: 'instance-pool.ts',
  effortMinutes: [45, 75],
  after: [],
  points: 20,
  isClientSide: true,
  simulations: ['strategy-comparison'],
  gaps: [
    {
      id: '23.1',
      title: 'Updating the list',
      hints: [
        'Build a new map from the new list, and look up each instance in the old map. Members that are not in the new list then drop out automatically.',
        'An empty list is different from a list in which no instance is `enabled`. Keep the existing members only if the list is empty.',
        'Keep the same member object, because calls in flight hold a reference to it. Only its `instance` changes.',
      ],
    },
    {
      id: '23.2',
      title: 'Picking a member',
      hints: [
        'There are two sets: all members, and those whose `downUntilMs` has passed. Pass one of these sets to `choose`, along with the key.',
        'A cooldown is already over at the exact millisecond of `downUntilMs`.',
      ],
    },
    {
      id: '23.3',
      title: 'Tracking calls and failures',
      hints: [
        '`underWay` must be restored whether `run` resolves, rejects or throws. Use `try`, `catch` and `finally`.',
        'Decide whether a call is a probe when it starts. By the time it ends, the state of the member may have changed.',
        'Two events start a cooldown: a failure, and the start of a probe. One event ends it early: a successful probe.',
        'By the time a call fails, its member may have been replaced by a new one with the same ID. Compare the objects before you delete from `members`.',
      ],
    },
  ],
});
