import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'The peer state machine',
  goal: 'Move a server through the LOOKING, LEADING, FOLLOWING and OBSERVING states so that it is never in two roles at once.',
  file: 'peer-state-machine.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 27,
  simulations: ['three-servers'],
  gaps: [
    {
      id: '08.1',
      title: 'Handling the election result',
      hints: [
        'There are three cases: this server won, another server won and this one is a participant, or another server won and this one is an observer.',
        "This server's vote tells the other servers what state it is in, so the vote must contain the new state too.",
        'The change must be synchronous: no await and no promise.',
      ],
    },
    {
      id: '08.2',
      title: 'Running one election',
      hints: [
        '`election` is null initially, and again after an election reports that it was shut down.',
        'There are three outcomes: a vote, null, or an error. An error is fatal. Which of the other two means that you need a new election next time?',
        'The election may already have called `elected`. In that case the state is no longer `looking`, and a second call would be a bug.',
      ],
    },
    {
      id: '08.3',
      title: 'Running one role',
      hints: [
        '`roles` has a function for each state. It creates the role, and the `run` method of the role does all the work.',
        'Keep the running role in `role`, so that `stop` can stop it. When it ends, reset the role, the vote and the state.',
        'Creating a role can fail, just like running it. `isFatal` identifies the errors to rethrow; log the others.',
      ],
    },
    {
      id: '08.4',
      title: 'Backoff with jitter',
      hints: [
        'Count the consecutive short roles, including the one that just ended. A role of at least one tick resets the count.',
        'The limit is 100 ms after the first short role, 200 ms after the second, and so on, up to one tick. The backoff is a random number below the limit. A server can fail thousands of times in a row, so beware of `<<`.',
        'An observer has an additional delay that does not depend on how long its role lasted. Add a second random number.',
      ],
    },
    {
      id: '08.5',
      title: 'The main loop',
      hints: [
        'Use one loop. `vote` tells you whether the server should look for a leader or run a role.',
        'Measure the duration of a role with two readings of the monotonic clock, pass it to `backoffMs`, and `sleep` for the result.',
        'The server can be stopped during any await. Check for that before you start anything new.',
      ],
    },
    {
      id: '08.6',
      title: 'Shutting down',
      hints: [
        'At any moment, the server is in an election, in a role or asleep. You do not need to know which: interrupt all three.',
        'The caller may want to reuse the ports, and they are free only after the main loop has ended.',
        'The main loop may end with an error, which is reported elsewhere. `stop` should still succeed.',
      ],
    },
  ],
});
