import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Whom to ask',
  goal: 'Divide calls among workers that come and go, with a list that is old and answers that are missing.',
  file: 'instance-pool.ts',
  effortMinutes: [45, 75],
  after: [],
  points: 20,
  isClientSide: true,
  gaps: [
    {
      id: '23.1',
      title: 'A new list',
      hints: [
        'Make a new map from the new list, and look in the old one for each of them. Who is not in the new list is gone by itself.',
        'An empty list, and a list in which nobody is `enabled`, are two things. Only the first is not believed.',
        'The member object stays the same one, since calls that are under way hold on to it. What changes is its `instance`.',
      ],
    },
    {
      id: '23.2',
      title: 'Who is next',
      hints: [
        'Two groups: all members, and those whose `downUntilMs` is over. `choose` gets one of them, and the key.',
        'At the very millisecond at which the rest ends, it has ended.',
      ],
    },
    {
      id: '23.3',
      title: 'A call, and what it says',
      hints: [
        '`underWay` has to be right again whether `run` fulfils or rejects: `try`, `catch` and `finally`.',
        'Whether this call is a trial is decided when it begins. When it ends, the member may look different.',
        'Two things begin a rest: a failure, and the beginning of a trial. One thing ends it early: the answer to a trial.',
      ],
    },
  ],
});
