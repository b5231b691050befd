/** Tests ensembles whose quorum needs a server that is connected as an observer. */
import { expect, test } from 'vitest';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { SimulatedEnsemble, SimulatedMember, type ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const line = (id: number | bigint, role = 'participant'): string => `server.${id}=zoo${id}:2888:3888:${role};2181`;

const serves = ({ peer }: SimulatedMember): boolean => peer?.report.isServing === true;

const warningsOf = ({ machine }: SimulatedMember): string[] =>
  machine.logEntries.map(({ message }) => message).filter((message) => message.includes('no write can commit'));

interface Running {
  readonly zoo: SimulatedEnsemble;
  readonly leader: SimulatedMember;
  readonly followers: readonly [SimulatedMember, SimulatedMember];
  readonly client: ZooKeeper;
}

async function start(seed: number, observers: number, reconfigEnabled: boolean): Promise<Running> {
  const zoo = new SimulatedEnsemble({ seed, observers, server: { skipAcl: true }, peer: { reconfigEnabled } });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(serves));
  const leader = zoo.leader ?? expect.unreachable();
  const followers = zoo.members.filter(({ state }) => state === 'following') as [SimulatedMember, SimulatedMember];
  const client = await zoo.settle(zoo.connect('admin', { to: Number(leader.id) }));
  await zoo.settle(client.create('/before'));
  return { zoo, leader, followers, client };
}

async function expectWritable(zoo: SimulatedEnsemble, through: SimulatedMember): Promise<void> {
  const client = await zoo.settle(zoo.connect('writer', { to: Number(through.id) }));
  await zoo.settle(client.create('/after'));
  expect(await zoo.settle(client.exists('/before'))).not.toBeNull();
}

const untilPromoted = (zoo: SimulatedEnsemble, member: SimulatedMember): Promise<void> =>
  zoo.simulation.runUntil(() => serves(member) && member.state !== 'observing');

test.each([1, 2, 3])('a promotion completes although a follower fails before its ACK (seed %i)', async (seed) => {
  const { zoo, leader, followers, client } = await start(seed, 1, true);
  followers[0].machine.freeze(60_000);
  client.reconfigure({ joining: [line(4)] }).catch(() => {});
  await zoo.simulation.runUntil(() => leader.peer?.membership.proposed != null);
  followers[0].crash();

  await untilPromoted(zoo, zoo.member(4));
  await expectWritable(zoo, zoo.member(4));
  expect(warningsOf(leader)).toEqual([expect.stringMatching(/\(server 4\)\. The next leader completes/)]);
});

test.each([1, 2, 3])('a server joins although it restarts as an observer before its ACK (seed %i)', async (seed) => {
  const { zoo, leader, followers, client } = await start(seed, 0, true);
  const [stays, joins] = followers;
  await zoo.settle(client.reconfigure({ leaving: [String(joins.id)] }));
  await zoo.simulation.runUntil(() => serves(joins) && joins.peer?.membership.committed.allMembers.size === 2);
  await zoo.simulation.runUntil(() => joins.peer?.member.configurationStore.pending === null);
  joins.machine.freeze(60_000);
  client.reconfigure({ joining: [line(joins.id)], leaving: [String(stays.id)] }).catch(() => {});
  await zoo.simulation.runUntil(() => leader.peer?.membership.proposed != null);
  // The simulator restarts a removed server with `:observer` in its own line.
  joins.crash();
  await zoo.settle(joins.start());
  await zoo.simulation.runUntil(() => joins.state === 'observing');

  await untilPromoted(zoo, joins);
  await expectWritable(zoo, joins);
});

test('the leader names a voter that is misconfigured as an observer, and the stated remedy works', async () => {
  const { zoo, leader, followers } = await start(1, 0, false);
  const [fails, original] = followers;
  await zoo.settle(original.stop());
  const lines = zoo.members.map(({ id }) => line(id, id === original.id ? 'observer' : 'participant'));
  const quorum = parseQuorum(lines.join('\n'), 'zoo.cfg');
  const misconfigured = new SimulatedMember(zoo.simulation, { ...zoo.configuration, quorum, myId: original.id });
  await zoo.settle(misconfigured.start());
  await zoo.simulation.runUntil(() => serves(misconfigured));
  await zoo.simulation.run({ untilMs: zoo.simulation.nowMs + 30_000 });
  expect(warningsOf(leader)).toEqual([]);

  fails.crash();
  await zoo.simulation.runUntil(() => warningsOf(leader).length > 0);
  expect(warningsOf(leader)[0]).toContain(
    `(server ${original.id}). On those servers, change :observer to :participant`,
  );

  await zoo.settle(misconfigured.stop());
  await zoo.settle(original.start());
  await zoo.simulation.runUntil(() => serves(original) && serves(leader));
  await expectWritable(zoo, original);
});

test.each([
  [true, 'ConnectionLoss', 2],
  [false, 'NewConfigNoQuorum', 1],
])(
  'with sslQuorum=%s, a promotion that needs the observer gets %s, and leaves %i voters',
  async (sslQuorum, error, voters) => {
    const peer = { reconfigEnabled: true, standaloneEnabled: false, sslQuorum };
    const zoo = new SimulatedEnsemble({ seed: 1, participants: 1, observers: 1, server: { skipAcl: true }, peer });
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runUntil(() => zoo.members.every(serves));
    const client = await zoo.settle(zoo.connect('admin', { to: 1 }));
    const reply = client.reconfigure({ joining: [line(2)] }).catch(String);
    await zoo.simulation.runFor(5000);
    expect(zoo.members.map((member) => member.peer?.membership.votingMembers.size)).toEqual([voters, voters]);
    expect(await reply).toContain(error);
    await zoo.settle(client.create('/after'));
  },
);
