import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Fast leader election',
  goal: 'Elect one leader among servers that crash, start late and lose messages, then run your code in an ensemble with Apache ZooKeeper.',
  file: 'election-round.ts',
  effortMinutes: [90, 180],
  after: ['14'],
  points: 52,
  simulations: ['three-servers', 'latest-history', 'five-peers', 'leader-isolated'],
  gaps: [
    {
      id: '15.1',
      title: 'The total order',
      hints: [
        'Three numbers rank a candidate. Which one decides when all three differ?',
        'Compare them in order. The first pair that differs decides, and the rest do not matter. What is the result if all three are equal?',
        "Check the challenger's weight first; the current candidate's does not matter. There may be two configurations, and a nonzero weight in either one is enough: combine `every` or `some` with `weightOf(…) === 0`.",
      ],
    },
    {
      id: '15.2',
      title: 'Counting a quorum',
      hints: [
        'Do not count servers yourself. `containsQuorum` on a verifier decides whether a set is a quorum; your job is to build the set.',
        'Collect the IDs of the servers whose latest vote matches according to `sameVote`, and check that set with every verifier.',
      ],
    },
    {
      id: '15.3',
      title: 'A vote from a looking server',
      hints: [
        'List the three cases: an earlier round, a later round, and the same round. The first returns immediately, and the other two end in almost the same way.',
        'A later round resets everything: the round number, the votes, and your proposal, which returns to the initial vote. Only then compare it with the received vote.',
        '`updateProposal` changes your own vote and records it. Order matters: a vote recorded before `votes` is cleared is lost.',
        "Record the sender's vote whether or not it was better. Return true if your own candidate or round has changed. Newcomers need no broadcast of their own: the caller resends votes that may have been missed.",
      ],
    },
    {
      id: '15.4',
      title: 'The finalize wait',
      hints: [
        'You have no timer. Use `finalizing` to remember which vote has a quorum, and since when.',
        'There are three cases: no quorum, a quorum for the vote that you are already waiting on, and a quorum for a different vote.',
        'Compare votes with `sameVote`, so that the same candidate in another round is a different vote. A quorum that is lost and regained restarts the wait, so clear the state when it is lost. Nothing else needs to restart it.',
      ],
    },
    {
      id: '15.5',
      title: 'Joining an established leader',
      hints: [
        'There are two collections, and either can decide the election. The vote goes into `votes` only if it is from your round, and always into `outOfElection`. Test each with `hasQuorum` and `checkLeader`.',
        'A quorum that says "we follow 3" may be right, or may not have noticed that 3 has failed. Whose vote do you need as well?',
        "In `checkLeader`, if the leader is another server, look up that server's latest vote. If the leader is this server, check instead that the vote is from the current round.",
        'If `outOfElection` decides the election, adopt the round of that vote.',
      ],
    },
    {
      id: '15.6',
      title: 'When to reply',
      hints: [
        'Draw two servers with an arrow for each message. Which replies would trigger another reply?',
        'Start with the sender: only a looking server gets a reply. Then consider your own state: if you are not looking, every looking server needs your vote.',
        'If you are looking too, compare the rounds. A voter in your round already gets your broadcasts. A non-voter does not, so it needs a reply unless it is in a later round, where it would ignore your vote.',
      ],
    },
  ],
});
