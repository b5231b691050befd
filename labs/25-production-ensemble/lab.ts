import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Dynamic reconfiguration',
  goal: 'Replace servers, including the leader, while clients keep writing, without ever allowing two disjoint quorums.',
  file: 'membership.ts',
  effortMinutes: [60, 120],
  after: ['14', '17'],
  points: 35,
  gaps: [
    {
      id: '25.1',
      title: 'Joint quorums',
      hints: [
        'Servers 1 and 2 use the old configuration, 4 and 5 use the new one, and the two pairs are partitioned. What may each pair commit?',
        'Each configuration can tell whether a set is one of its quorums. Check every configuration that applies.',
      ],
    },
    {
      id: '25.2',
      title: 'Proposing a configuration',
      hints: [
        'The power can fail between any two lines. What has this server acknowledged by then, and what will it know after a restart?',
        'The leader was elected by a quorum. Could it have missed a committed configuration?',
        "`next` must always be newer than `current`. What if the leader's configuration is no newer than `current`?",
        'Return early if the version is that of `latest`. Otherwise call `saveProposed` first, even for an old configuration, because that overwrites a withdrawn proposal on disk.',
      ],
    },
    {
      id: '25.3',
      title: 'Committing a configuration',
      hints: [
        'Three things must happen, and one of them can fail. Which one comes first?',
        '`next` may be the configuration that you are committing, an older one or a newer one. In which case is it still pending?',
        'Compare only versions. A configuration that was parsed from a message is a different object.',
        'Ignore a stale version. Otherwise call `saveCommitted`, update `current` and `next`, and call `onChange` last, with the previous configuration.',
      ],
    },
    {
      id: '25.4',
      title: 'Validating a reconfiguration',
      hints: [
        'There are four ways to reject the request, one of them inside `build`. The doc comment gives their order.',
        '`KeeperException.of(ErrorCode.BadVersion)` creates an error. `synced` is a set that you can pass to `containsQuorum`.',
      ],
    },
    {
      id: '25.5',
      title: 'Designating the next leader',
      hints: [
        'Start with the cases in which the leader stays. A server with zero weight cannot lead (chapter 14).',
        'Which of the other servers is the most up to date? `acknowledged` maps servers to zxids, and may include servers that have no vote in the new configuration.',
        'Filter `acknowledged` by `weightOf`, then compare zxids and IDs as bigints. To compare two lists of addresses, format and sort them.',
      ],
    },
    {
      id: '25.6',
      title: 'Applying a membership change',
      hints: [
        'A Map from IDs to servers does most of the work. Do you remove first or add first?',
        'Compare each joining server with every other server in the result.',
      ],
    },
  ],
});
