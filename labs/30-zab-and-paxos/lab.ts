import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Single-decree Paxos',
  goal: 'Make servers with different proposals agree on one value, even though any of them may crash or be partitioned.',
  file: 'single-decree.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 25,
  simulations: ['one-value'],
  gaps: [
    {
      id: '30.1',
      title: 'Promising',
      hints: [
        'An acceptor compares two numbers: the incoming ballot, and the highest ballot that it has promised.',
        'The acceptor must keep its promise even after a crash. What has to be on disk before it replies?',
        'Other requests are handled while you wait for `persist`. Update `this.promised` before the `await`, and reply after it.',
        'The proposer has to learn of any value that may have been chosen. An acceptor cannot know whether one was. What does it know?',
      ],
    },
    {
      id: '30.2',
      title: 'Accepting',
      hints: [
        'An ACCEPT normally carries the same ballot that you promised, so an equal ballot must be accepted as well as a higher one.',
        'You may be asked to accept in a ballot whose PREPARE you never saw, and that is allowed. Which ballots must you refuse from then on?',
        'Update `this.promised` and `this.accepted`, persist one `accept` entry, and then reply. Do so even if the value is the one that you already hold, because its ballot is new.',
      ],
    },
    {
      id: '30.3',
      title: 'Starting a ballot',
      hints: [
        "The first server uses 101, 201, 301 and so on, and the second uses 102, 202, 302. Take the highest ballot that you have started, promised or seen in a refusal, and use this server's ballot in the following round.",
        'Replies to an earlier attempt may still arrive. A new object for each attempt keeps them apart.',
        'Two proposers that start at the same time preempt each other. If both retry after the same delay, they can livelock.',
        'Record the ballot in `this.highestBallot`. Cancel `this.timer`, and replace it with one that calls `startBallot` after `RETRY_DELAY_MS + this.random.integer(RETRY_DELAY_MS)`.',
      ],
    },
    {
      id: '30.4',
      title: 'Selecting the value',
      hints: [
        'A majority has promised. If a value was chosen earlier, at least one server in that majority has accepted it.',
        'The servers may have accepted different values. Compare their ballots, not how many servers report each value.',
        'More promises will arrive after you have sent ACCEPT. They must not change anything.',
      ],
    },
    {
      id: '30.5',
      title: 'Learning that a value is chosen',
      hints: [
        'Count distinct servers, not messages.',
        'They must all have accepted in the same ballot: the current one.',
        'Ignore the reply while `attempt.value` is null. Otherwise add its sender to `attempt.accepted`. Two of four servers are not a majority.',
      ],
    },
  ],
});
