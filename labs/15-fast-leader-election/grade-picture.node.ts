/**
 * The live demo at the end of lab 15. The learner's server votes in a real ensemble with two Apache ZooKeeper servers,
 * or two Zoowalk servers if Apache is not installed. Its notifications are drawn as they pass through its connections,
 * and the other servers' decisions are read from their logs.
 */
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { decodeNotification } from '#15-fast-leader-election/notification.js';
import { formatShortVote } from '#15-fast-leader-election/reporting/vote-format.js';
import { VotingMember, type VotingMemberOptions } from '#tests/fixtures/voting-member.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';

const YOURS = 2;
/** Per section of the diagram. */
const MAX_MESSAGES = 14;

/** Another server of the ensemble. */
interface OtherServer extends AsyncDisposable {
  logText(): string;
}

const usesApache = peers.apacheServer.isInstalled();
const nameOf = (id: number | ServerId): string =>
  Number(id) === YOURS ? 'your server 2' : `${usesApache ? "Apache's" : 'our'} server ${id}`;

/** Matches the log line with which a server reports the result of an election. */
const DECIDED = usesApache
  ? /(LEADING|FOLLOWING) - LEADER ELECTION TOOK - \d+ MS/g
  : /(leading|following): round \d+ was won by .*/g;

async function startOtherServer(zoo: EnsembleUnderTest, id: number): Promise<OtherServer> {
  if (usesApache) return zoo.startApache(id);
  const { clientPort, dataDir } = zoo.member(id);
  return startZoowalkProcess({ myId: id, port: clientPort, dataDir, config: zoo.configOf(id) });
}

const decisions = (server: OtherServer): string[] => server.logText().match(DECIDED) ?? [];

async function show(): Promise<void> {
  const diagram = new LiveDiagram(MAX_MESSAGES);
  // The learner's server only votes, so Apache followers wait for it until initLimit expires.
  await using zoo = await EnsembleUnderTest.plan([1, YOURS, 3], [], { initLimit: '120' });
  const yours = (log: VotingMemberOptions): Promise<VotingMember> =>
    VotingMember.start(zoo, YOURS, {
      ...log,
      connections: {
        onMessage: (direction, peer, message) => {
          const [from, to] = direction === 'to' ? [YOURS, peer] : [peer, YOURS];
          diagram.message(nameOf(from), nameOf(to), formatShortVote(decodeNotification(message).vote));
        },
      },
    });

  diagram.section('Your server has the longest log. Server 1 starts, too');
  await using first = await yours({ epoch: 1, zxid: 0x1_0000_0009n });
  await using one = await startOtherServer(zoo, 1);
  await eventually(
    'your server leads',
    () => first.stateText === `leading ${YOURS}`,
    () => first.stateText,
  );
  diagram.event(nameOf(YOURS), 'leads');
  await eventually('server 1 connects to it as a follower', () => first.followers.includes(1), one.logText);
  diagram.event(nameOf(1), 'connects to you as a follower');

  diagram.section('Server 3 starts: it has the highest ID, but the election is already over');
  await using three = await startOtherServer(zoo, 3);
  await eventually('server 3 connects to yours as a follower', () => first.followers.includes(3), three.logText);
  diagram.event(nameOf(3), 'connects to you as a follower');

  diagram.section('Your server is killed');
  const before = new Map([one, three].map((server) => [server, decisions(server).length]));
  const leads = (server: OtherServer): boolean =>
    decisions(server)
      .slice(before.get(server))
      .some((line) => /^leading(?! - .* 2$)/i.test(line));
  await first[Symbol.asyncDispose]();
  await eventually(
    'one of the others leads',
    () => leads(one) || leads(three),
    () => one.logText() + three.logText(),
  );
  const leader = leads(three) ? 3 : 1;
  diagram.event(nameOf(leader), 'leads');

  diagram.section('Your server restarts with an empty log');
  await using second = await yours({});
  await eventually(
    'yours follows',
    () => second.stateText === `following ${leader}`,
    () => second.stateText,
  );
  diagram.event(nameOf(YOURS), `follows server ${serverId(BigInt(leader))}`);

  const otherServers = [
    [1, one],
    [3, three],
  ] as const;
  const lastDecisions = otherServers.map(
    ([id, server]) => `  ${nameOf(id)} says: ${decisions(server).at(-1) ?? 'nothing'}`,
  );
  console.log(['', ...diagram.lines(), '', ...lastDecisions, ''].join('\n'));
}

console.log(
  `\nRunning your election code with ${usesApache ? 'servers of Apache ZooKeeper' : "our servers (Apache's are not installed)"} …`,
);
await show();
process.exit(0);
