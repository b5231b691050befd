import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'One of three',
  goal: 'See how a lab goes: three programs agree on one of them, by ten lines of yours.',
  file: 'payout-worker.ts',
  effortMinutes: [10, 15],
  after: [],
  points: 16,
  isClientSide: true,
  gaps: [
    {
      id: '00.1',
      title: 'Who is first leads',
      hints: [
        'The line in the comment is nearly all of it. The path is `LEADER_PATH`, the data are `this.name`. When nothing is thrown, this worker leads.',
        'Put `create` and `return true` into a `try`. In its `catch (error)`, return false if the node exists, and `throw error` if it is anything else.',
      ],
    },
    {
      id: '00.2',
      title: 'The others wait',
      hints: [
        'Two may wait for the same leader. When that is gone both try, and one of them has to wait again.',
        'It is one loop: `while (!(await …)) await …;`',
      ],
    },
    {
      id: '00.3',
      title: 'Who is not sure stops',
      hints: [
        'Who is cut off from ZooKeeper is told nothing, not even that somebody else leads now. What does `this.isLeader` say then?',
        'Both have to be so: `this.isLeader`, and a status in which it would have heard.',
      ],
    },
  ],
});
