import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Leader election',
  goal: 'Learn how labs work by writing ten lines that let three workers elect a leader.',
  file: 'payout-worker.ts',
  effortMinutes: [10, 15],
  after: [],
  points: 20,
  isClientSide: true,
  gaps: [
    {
      id: '00.1',
      title: 'Become the leader',
      hints: [
        'The call in the doc comment does most of the work. The path is `LEADER_PATH` and the data is `this.name`. If `create` does not throw, this worker is the leader.',
        'Put `create` and `return true` in a `try` block. In `catch (error)`, return false if the znode already exists, and otherwise `throw error`.',
      ],
    },
    {
      id: '00.2',
      title: 'Wait for leadership',
      hints: [
        'Two workers may be waiting for the same leader. When it goes away, both try to take over, and the loser has to wait again.',
        'You need a single loop: `while (!(await …)) await …;`',
      ],
    },
    {
      id: '00.3',
      title: 'Stop paying when in doubt',
      hints: [
        'A worker that is partitioned from ZooKeeper receives no notifications, even when another worker becomes the leader. What is the value of `this.isLeader` then?',
        "Two conditions must hold: `this.isLeader` is true, and the client's status shows that it can still receive notifications.",
      ],
    },
  ],
});
