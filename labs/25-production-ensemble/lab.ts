import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'An ensemble that changes',
  goal: 'Replace servers, the leader included, while clients write, so that no two halves ever decide without each other.',
  file: 'membership.ts',
  effortMinutes: [60, 120],
  after: ['14', '17'],
  points: 31,
  gaps: [
    {
      id: '25.1',
      title: 'Who decides meanwhile',
      hints: [
        'Servers 1 and 2 go by the old list, 4 and 5 by the new one, and neither pair hears the other. What may each of them decide?',
        'Each configuration can say by itself whether a set is a quorum of it. Ask all that count.',
      ],
    },
    {
      id: '25.2',
      title: 'A configuration is proposed',
      hints: [
        'The power may fail between any two lines. What has this server said by then, and what will it know when it is back?',
        'A leader was elected by a quorum. Could it have missed something that was agreed to?',
        '`next` is always later than `current`. What if the leader names something that is not?',
      ],
    },
    {
      id: '25.3',
      title: 'It is in force',
      hints: [
        'Three things have to happen, and one of them can fail. Which one comes first?',
        'What is proposed now may be this configuration, an earlier one, or a later one. Which of them still waits for an answer?',
        'Compare versions only. A configuration that was read again from a message is another object.',
      ],
    },
    {
      id: '25.4',
      title: 'May it be changed now?',
      hints: [
        'There are four ways to say no, one of them in `build`. The contract has their order.',
        '`KeeperException.of(ErrorCode.BadVersion)` makes an error. `synced` is a set that `containsQuorum` takes.',
      ],
    },
    {
      id: '25.5',
      title: 'Who leads then',
      hints: [
        'First the reasons to change nothing. A vote without a weight can’t lead (chapter 14).',
        'Of the others, who would lose least? `acknowledged` is a Map from servers to zxids, and has some in it that have no vote in the new configuration.',
        'The present leader may be in the list as well, and must not be chosen.',
      ],
    },
    {
      id: '25.6',
      title: 'Who is there in the end',
      hints: [
        'A Map from numbers to servers does most of it. In which order do you take out and put in?',
        'Compare each one who has joined with all who are there in the end, but for itself.',
      ],
    },
  ],
});
