/** Reconfigurations that a crash interrupts or follows closely, and changes to a leader that is a quorum by itself. */
import { describe, expect, test, vi } from 'vitest';
import * as learnerConfiguration from '#17-leader/reconfig/learner-configuration.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const line = (id: number, role = 'participant', port = 2888): string =>
  `server.${id}=zoo${id}:${port}:3888:${role};2181`;

const isServing = ({ peer }: SimulatedMember): boolean => peer?.report.isServing ?? false;
const leadsAsVoter = ({ id, state, server, peer }: SimulatedMember): boolean =>
  state === 'leading' && server !== null && peer?.membership.weightOf(id) === 1;
const hasProposal = ({ peer }: SimulatedMember): boolean => Boolean(peer?.membership.proposed);

/** Starts the servers up to `leaderId`, which is elected, and then the rest. The operator connects to the leader. */
async function start(
  options: Partial<SimulatedEnsembleOptions>,
  leaderId = 3,
): Promise<{ zoo: SimulatedEnsemble; operator: ZooKeeper }> {
  const zoo = new SimulatedEnsemble({
    seed: 1,
    peer: { reconfigEnabled: true },
    server: { skipAcl: true },
    ...options,
  });
  await zoo.settle(Promise.all(zoo.members.slice(0, leaderId).map((member) => member.start())));
  await zoo.simulation.runFor(3000);
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(isServing));
  expect(zoo.leader?.id).toBe(BigInt(leaderId));
  const operator = await zoo.settle(zoo.connect('operator', { to: leaderId }));
  await zoo.simulation.runFor(100);
  return { zoo, operator };
}

const untilServing = (zoo: SimulatedEnsemble, ids: readonly number[]): Promise<void> =>
  zoo.simulation.runUntil(() => ids.every((id) => isServing(zoo.member(id))), { withinMs: 120_000 });

// Only leader 3 logs a reconfig that promotes observers 4 and 5. The voters lose power, and 3 is elected again. Servers
// 1 and 2 accept its epoch, but its DIFF reaches only 4 and 5. The network then splits into {1, 2}, a quorum of the old
// configuration, and {3, 4, 5}, a quorum of the new one.
test('a reconfig in a DIFF is not activated before a joint quorum has acknowledged NEWLEADER', async () => {
  const { zoo, operator } = await start({ observers: 2 });
  const { simulation } = zoo;
  const { network } = simulation;
  const oldSide = zoo.members.slice(0, 2);
  const newSide = zoo.members.slice(2);
  for (const { machine } of oldSide) network.partition('zoo3', machine.name);
  operator.reconfigure({ joining: [line(4), line(5)] }).catch(() => {});
  await simulation.runFor(1000);
  const reconfigZxid = zoo.member(3).peer?.membership.proposed?.version;
  for (const id of [1, 2, 3]) zoo.member(id).crash();
  simulation.machine('operator').kill();
  network.heal();
  await zoo.settle(zoo.startAll());
  await simulation.runUntil(() => {
    const accepted = oldSide.filter(({ peer }) => peer?.epochs.accepted === 2n);
    for (const { machine } of accepted) network.partitionOneWay('zoo3', machine.name);
    return accepted.length === 2;
  });
  await simulation.runFor(3000);
  const hasReconfig = ({ peer }: SimulatedMember): boolean => peer?.membership.latest.version === reconfigZxid;
  expect(zoo.members.filter(hasReconfig).map(({ id }) => id)).toEqual([3n, 4n, 5n]);

  for (const one of oldSide) for (const other of newSide) network.partition(one.machine.name, other.machine.name);
  await simulation.runFor(60_000);
  expect(zoo.members.filter(isServing).map(({ id }) => id)).toEqual([1n, 2n]);
  const writer = await zoo.settle(zoo.connect('writer', { to: 1 }));
  await zoo.settle(writer.create('/x'));
  network.heal();
  await untilServing(zoo, [1, 2, 3]);
  expect(zoo.member(3).peer?.database.tree.get('/x')).toBeDefined();
});

describe('the remaining servers elect a leader', () => {
  // Server 2 lags, and the leader's disk is slow. Servers 1 and 4 log a reconfig that adds 4, and only 4 logs the next
  // write. The leader loses power. Server 4 does not vote for 1, which is behind it, and 2 has never heard of 4.
  test('if the joining server has the longest log, and a voter has missed the reconfig', async () => {
    const { zoo, operator } = await start({ newServers: 1 });
    const { simulation } = zoo;
    simulation.network.partition('zoo3', 'zoo2');
    zoo.member(3).machine.stallDisk(2000);
    operator.reconfigure({ joining: [line(4)] }).catch(() => {});
    await simulation.runFor(1000);
    simulation.network.partition('zoo3', 'zoo1');
    operator.create('/x').catch(() => {});
    await simulation.runFor(500);
    zoo.member(3).crash();
    const { version } = zoo.member(1).peer?.membership.proposed ?? expect.unreachable();
    const logs = [2, 1, 4].map((id) => zoo.member(id).peer?.database.lastAppendedZxid);
    expect(logs).toEqual([version - 1n, version, version + 1n]);

    await simulation.runUntil(() => zoo.leaders.some(isServing), { withinMs: 120_000 });
    expect(zoo.leader?.id).toBe(4n);
  });

  // A reconfig raises the weight of server 4 from 0 to 1. Servers 1 and 4 log it, 2 misses it, and the leader loses
  // power before any ACK arrives. Server 1 votes for 4, which has no weight as far as 2 knows.
  test('if the best candidate has a weight only in the proposed configuration', async () => {
    const weights = (last: number): string[] => ['group.1=1:2:3:4', `weight.4=${last}`];
    const { zoo, operator } = await start({ participants: 4, lines: weights(0) });
    const { simulation } = zoo;
    simulation.network.partition('zoo3', 'zoo2');
    for (const follower of ['zoo1', 'zoo4']) simulation.network.partitionOneWay(follower, 'zoo3');
    operator.reconfigure({ members: [...[1, 2, 3, 4].map((id) => line(id)), ...weights(1)] }).catch(() => {});
    await simulation.runFor(500);
    zoo.member(3).crash();
    expect(zoo.members.filter(hasProposal).map(({ id }) => id)).toEqual([1n, 4n]);

    await simulation.runUntil(() => zoo.leaders.some(isServing), { withinMs: 120_000 });
    await untilServing(zoo, [1, 2, 4]);
  });

  // The same change, but servers 1 and 4 are killed after they have saved the proposal and before they have logged it.
  // Server 4 is no more up to date than 2, and wins 1's vote only by its ID.
  test('if a candidate with a weight only in the proposed configuration wins the tie', async () => {
    const weights = (last: number): string[] => ['group.1=1:2:3:4', `weight.4=${last}`];
    const { zoo, operator } = await start({ participants: 4, lines: weights(0) });
    const { simulation } = zoo;
    simulation.network.partition('zoo3', 'zoo2');
    const stopKilling = simulation.onEvent((event) => {
      const isSaved = event.kind === 'rename' && event.to.endsWith('.next') && event.machine !== 'zoo3';
      if (isSaved) simulation.machine(event.machine).kill();
    });
    operator.reconfigure({ members: [...[1, 2, 3, 4].map((id) => line(id)), ...weights(1)] }).catch(() => {});
    await simulation.runFor(500);
    stopKilling();
    zoo.member(3).crash();
    await zoo.settle(Promise.all([1, 4].map((id) => zoo.member(id).start())));
    expect(zoo.members.filter(hasProposal).map(({ id }) => id)).toEqual([1n, 4n]);
    expect(new Set([1, 2, 4].map((id) => zoo.member(id).peer?.database.lastAppendedZxid)).size).toBe(1);

    await untilServing(zoo, [1, 2, 4]);
  });

  // Only leader 3 logs a reconfig that adds servers 4 and 5, and all three lose power. Servers 1 and 2 establish an
  // epoch without it. Server 2 then loses power and 3 returns, so that 1 and 3 are a quorum of the committed
  // configuration only.
  test('if one of them still has a reconfig that a later epoch has discarded', async () => {
    const { zoo, operator } = await start({ newServers: 2 });
    const { simulation } = zoo;
    for (const other of ['zoo1', 'zoo2', 'zoo4', 'zoo5']) simulation.network.partition('zoo3', other);
    operator.reconfigure({ joining: [line(4), line(5)] }).catch(() => {});
    await simulation.runFor(1000);
    for (const name of ['zoo3', 'zoo4', 'zoo5', 'operator']) simulation.machine(name).crash();
    await simulation.runFor(30_000);
    const writer = await zoo.settle(zoo.connect('writer', { to: 1 }));
    await zoo.settle(writer.create('/later-epoch'));
    await zoo.settle(writer.close());
    simulation.network.heal();
    zoo.member(2).crash();
    await simulation.runFor(15_000);
    await zoo.settle(zoo.member(3).start());
    expect(zoo.members.filter(hasProposal).map(({ id }) => id)).toEqual([3n]);

    await untilServing(zoo, [1, 3]);
    expect(zoo.member(3).peer?.database.tree.get('/later-epoch')).toBeDefined();
  });
});

describe('a leader that is a quorum by itself', () => {
  // A reconfig changes the leader's quorum port. Server 1 restarts, and looks for the leader there.
  test.each([
    ['an oracle', 2, { participants: 2, oraclePick: 2 }],
    ['its weight', 3, { lines: ['group.1=1:2:3', 'weight.3=3'] }],
  ])('through %s moves to its new quorum port', async (_, leaderId, options) => {
    const { zoo, operator } = await start(options, leaderId);
    const servers = zoo.members.map((_, i) => line(i + 1, 'participant', i + 1 === leaderId ? 2999 : 2888));
    await zoo.settle(operator.reconfigure({ members: [...servers, ...('lines' in options ? options.lines : [])] }));
    await zoo.simulation.runFor(5000);
    zoo.member(1).crash();
    await zoo.settle(zoo.member(1).start());
    expect(zoo.member(1).peer?.membership.committed.toText()).toContain(':2999:');

    await untilServing(zoo, [1, leaderId]);
    expect(zoo.simulation.network.listenerAt(`zoo${leaderId}`, 2999)).toBeDefined();
  });

  // Between a reconfig and the next ping round, the leader's disk stalls, so only the follower logs /x. Both lose
  // power. The oracle lets the leader continue alone, and the follower later truncates /x.
  test("does not let the oracle stand in for the leader's own disk", async () => {
    const { zoo, operator } = await start({ participants: 2, newServers: 1, oraclePick: 2 }, 2);
    const { simulation } = zoo;
    const [follower, leader] = [zoo.member(1), zoo.member(2)];
    const { stat } = await zoo.settle(operator.reconfigure({ joining: [line(3, 'observer')] }));
    leader.machine.stallDisk(3000);
    const reply = operator.create('/x').catch(() => 'unacknowledged');
    await simulation.runFor(30);
    expect(follower.peer?.database.lastAppendedZxid).toBe(stat.mzxid + 1n);
    for (const member of zoo.members) member.crash();
    await simulation.runFor(5000);

    await zoo.settle(leader.start());
    await untilServing(zoo, [2]);
    await zoo.settle(follower.start());
    await untilServing(zoo, [1, 2]);
    expect(follower.peer?.database.tree.get('/x')).toBeUndefined();
    expect(await zoo.settle(reply)).toBe('unacknowledged');
  });
});

// Server 4 follows without a vote. Server 2 is down, and 1 is cut off, so /x cannot commit. The leader is asked to add 4,
// which misses that proposal. It dies as soon as server 2 has synchronized with it and learned of the proposal.
test.each([
  ['has', false],
  ['lacks', true],
])('a reconfig neither overtakes an earlier write that the joiner %s, nor stops elections', async (_, isCutOff) => {
  const { zoo, operator } = await start({ participants: 4 });
  const { simulation } = zoo;
  const { network } = simulation;
  await zoo.settle(operator.reconfigure({ leaving: ['4'] }));
  await simulation.runFor(5000);
  await zoo.settle(zoo.member(2).stop());
  network.partition('zoo3', 'zoo1');
  if (isCutOff) network.partition('zoo3', 'zoo4');
  operator.create('/x').catch(() => {});
  await simulation.runFor(200);
  network.partition('zoo3', 'zoo4');
  operator.reconfigure({ joining: [line(4)] }).catch(() => {});
  await simulation.runFor(200);
  await zoo.settle(zoo.member(2).start());
  await simulation.runUntil(() => hasProposal(zoo.member(2)));
  zoo.member(3).crash();

  await simulation.runFor(30_000);
  await untilServing(zoo, [1, 2]);
  expect(zoo.leader?.peer?.database.tree.get('/x')).toBeDefined();
});

// Only server 2 logs a reconfig. Server 3, which has no log, starts an epoch and sends 2 a snapshot. Server 2 withdraws
// the proposal, and both lose power. Server 2 then leads, with the reconfig in its log only.
test('a withdrawn reconfig that survives in a log takes effect nowhere', async () => {
  const { zoo, operator } = await start({}, 2);
  const { simulation } = zoo;
  const { network } = simulation;
  const [one, two, three] = zoo.members as [SimulatedMember, SimulatedMember, SimulatedMember];
  await zoo.settle(three.stop());
  three.machine.disk.replace();
  await zoo.settle(Promise.all(Array.from({ length: 50 }, (_, i) => operator.create(`/n${i}`, 'x'.repeat(50_000)))));
  await zoo.settle(three.start());
  await simulation.runFor(3000);
  for (const name of ['zoo1', 'zoo3']) network.partition('zoo2', name);
  operator.reconfigure({ joining: [line(4, 'observer')] }).catch(() => {});
  await simulation.runFor(1000);
  two.crash();
  await simulation.runUntil(() => three.peer?.epochs.current === 2n);
  network.heal();
  network.partition('zoo3', 'zoo1');
  await zoo.settle(two.start());
  await simulation.runUntil(() => !hasProposal(two) && two.peer?.member.configurationStore.pending === null);
  two.crash();
  three.crash();
  await zoo.settle(two.start());
  await simulation.runUntil(() => isServing(one) && isServing(two));
  network.heal();
  await zoo.settle(three.start());

  await untilServing(zoo, [1, 2, 3]);
  for (const { peer } of zoo.members) {
    expect(peer?.membership.latest.version).toBe(0x1_0000_0000n);
    expect(String(peer?.database.tree.get('/zookeeper/config')?.data)).not.toContain('server.4');
  }
});

// Server 1 has found its leader, but is paused while servers 4 and 5 are added and their removal is proposed. With the
// first and the third configuration, it could form a quorum that has no server in common with {3, 4, 5}.
test.each(['SNAP', 'DIFF', "DIFF by a leader that checks nothing, like Apache's,"])(
  'a learner that is sent a %s skips no configuration',
  async (mode) => {
    const { zoo, operator } = await start({ newServers: 2 });
    const { simulation } = zoo;
    const [learner, ...others] = zoo.members as [SimulatedMember, ...SimulatedMember[]];
    learner.crash();
    if (mode === 'SNAP') learner.machine.disk.replace();
    await zoo.settle(learner.start());
    await simulation.runUntil(() => learner.state === 'following');
    learner.machine.freeze(1500);
    using check = vi.spyOn(learnerConfiguration, 'configurationFor');
    if (mode.includes('Apache')) check.mockImplementation((_, { latest }) => latest.toText());
    const { stat } = await zoo.settle(operator.reconfigure({ joining: [line(4), line(5)] }));
    for (const { machine } of others) machine.stallDisk(5000);
    operator.reconfigure({ leaving: ['4', '5'] }).catch(() => {});

    await simulation.runUntil(() => (learner.peer?.membership.proposed?.version ?? 0n) > stat.mzxid);
    expect(learner.peer?.membership.committed.version).toBe(stat.mzxid);
  },
);

// Only leader 3 logs a reconfig that adds server 4. The others continue without it, and are electing again when 3 returns.
test('a server without a vote does not pick up a discarded reconfig in an election', async () => {
  const { zoo, operator } = await start({ newServers: 1 });
  const { simulation } = zoo;
  for (const other of ['zoo1', 'zoo2', 'zoo4']) simulation.network.partition('zoo3', other);
  operator.reconfigure({ joining: [line(4)] }).catch(() => {});
  await simulation.runFor(1000);
  zoo.member(3).crash();
  await simulation.runFor(15_000);
  const writer = await zoo.settle(zoo.connect('writer', { to: 4 }));
  simulation.network.partition('zoo2', 'zoo1');
  writer.create('/only-on-4').catch(() => {});
  await simulation.runFor(100);
  zoo.member(2).crash();
  await simulation.runFor(15_000);
  zoo.member(1).machine.freeze(2000);
  simulation.network.heal('zoo3');
  await zoo.settle(zoo.member(3).start());

  await untilServing(zoo, [1, 3, 4]);
  expect([...(zoo.leader?.peer?.membership.votingMembers.keys() ?? [])]).toEqual([1n, 2n, 3n]);
});

test('a new server does not find a discarded reconfig again when it restarts', async () => {
  const { zoo, operator } = await start({ newServers: 1 });
  const { simulation } = zoo;
  const joiner = zoo.member(4);
  for (const other of ['zoo1', 'zoo2']) simulation.network.partition('zoo3', other);
  operator.reconfigure({ joining: [line(4)] }).catch(() => {});
  await simulation.runFor(1000);
  expect(hasProposal(joiner)).toBe(true);
  zoo.member(3).crash();
  await simulation.runUntil(() => isServing(joiner) && !hasProposal(joiner));
  joiner.crash();
  await zoo.settle(joiner.start());
  expect(joiner.peer?.membership.latest.version).toBe(0x1_0000_0000n);
  await untilServing(zoo, [4]);
});

test("a follower's observer learns of a reconfig that moves the leader and every election port", async () => {
  const { zoo, operator } = await start({
    observers: 1,
    peer: { reconfigEnabled: true, observerMasterPort: 2191 },
    network: { deferWriteProbability: 0 },
  });
  const joining = [1, 2, 3].map((id) => `server.${id}=zoo${id}:2999:3999;2181`);
  const { stat } = await zoo.settle(operator.reconfigure({ joining }));
  await zoo.simulation.runFor(5000);
  expect(zoo.member(4).peer?.membership.version).toBe(stat.mzxid);
  expect(zoo.members.every(isServing)).toBe(true);
});

// Server 1 reads the COMMITANDACTIVATE together with a later proposal, which the successor, server 2, never reads.
test('followers leave a removed leader at the same zxid, although it keeps proposing', async () => {
  const { zoo, operator } = await start({});
  const { simulation } = zoo;
  const [follower, successor, leader] = [zoo.member(1), zoo.member(2), zoo.member(3)];
  operator.reconfigure({ leaving: ['3'] }).catch(() => {});
  await simulation.runUntil(() => leader.peer?.membership.weightOf(leader.id) === 0);
  const reconfigZxid = leader.database?.lastAppendedZxid ?? expect.unreachable();
  follower.machine.freeze(50);
  await simulation.runUntil(() => successor.server === null);
  operator.create('/later').catch(() => {});

  await simulation.runUntil(() => follower.server === null);
  const logs = zoo.members.map(({ database }) => database?.lastAppendedZxid);
  expect(logs).toEqual([reconfigZxid, reconfigZxid, reconfigZxid + 1n]);
});

// Each role is short, and a successor that backed off for that reason would start after its followers have given up.
test('one leader after another is removed, and each successor takes over at once', async () => {
  const { zoo } = await start({ participants: 7 }, 7);
  for (let round = 0; round < 5; round++) {
    const leader = zoo.members.find(leadsAsVoter) ?? expect.unreachable();
    const operator = await zoo.settle(zoo.connect('operator', { to: Number(leader.id) }));
    await zoo.settle(operator.reconfigure({ leaving: [String(leader.id)] }));
    await zoo.simulation.runFor(200);
    expect(zoo.members.some(leadsAsVoter)).toBe(true);
  }
});

describe('members with reconfigEnabled=false', () => {
  async function disableReconfig(zoo: SimulatedEnsemble, id: number) {
    const member = zoo.member(id);
    await zoo.settle(member.stop());
    Object.assign(member.configuration, { peer: { ...member.configuration.peer, reconfigEnabled: false } });
    await zoo.settle(member.start());
    await untilServing(zoo, [id]);
  }

  test('keep their leader after its removal', async () => {
    const { zoo, operator } = await start({});
    for (const id of [1, 2]) await disableReconfig(zoo, id);
    await zoo.settle(operator.reconfigure({ leaving: ['3'] }));
    expect(await zoo.settle(operator.create('/x'))).toBe('/x');
  });

  test('complete the quorum of a leader that has inherited a proposal', async () => {
    const { zoo, operator } = await start({});
    await disableReconfig(zoo, 1);
    operator.reconfigure({ joining: [line(4, 'observer')] }).catch(() => {});
    await zoo.simulation.runUntil(() => hasProposal(zoo.member(2)));
    zoo.member(3).crash();
    await zoo.simulation.runUntil(() => !isServing(zoo.member(2)));
    await untilServing(zoo, [1, 2]);
    expect(zoo.member(2).peer?.membership.committed.allMembers.size).toBe(4);
  });
});

// The process dies between the rename of `.next` and the fsync of its directory, and the next one finds the file.
test('a proposal that a restarted server counts on survives a power loss', async () => {
  const { zoo, operator } = await start({ observers: 1 });
  const { simulation } = zoo;
  const leader = zoo.member(3);
  simulation.onEvent((event) => {
    if (event.kind === 'rename' && event.machine === 'zoo3' && event.to.endsWith('.next')) leader.kill();
  });
  operator.reconfigure({ joining: [line(4)] }).catch(() => {});
  await simulation.runUntil(() => leader.peer === null);
  simulation.network.isolate('zoo3');
  await zoo.settle(leader.start());
  await simulation.runFor(1000);
  expect(hasProposal(leader)).toBe(true);

  expect(String(leader.machine.disk.durableBytes('/conf/zoo.cfg.dynamic.next'))).toContain(
    'server.4=zoo4:2888:3888:participant',
  );
});
