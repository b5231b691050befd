/** Simulated tests of dynamic reconfiguration: changes to the members, their roles and their addresses. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { OperationError } from '#10-client-cnxn/client-errors.js';
import type { Reconfiguration } from '#10-client-cnxn/requests/request-arguments.js';
import { parseClientAddresses } from '#10-client-cnxn/session/ensemble-tracker.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { ReconfigCoordinator } from '#17-leader/reconfig/reconfig-coordinator.js';
import { formatAddress } from '#runtime/network-error.js';
import { loadConfigurationFromDisk } from '#simulator/cluster/ensemble/config-on-disk.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  SimulatedMember,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

const line = (id: number, role = 'participant', port = 2181): string =>
  `server.${id}=zoo${id}:2888:3888:${role};0.0.0.0:${port}`;

/** Whether a server is serving, under a voting leader and in its configured role. */
function isServingInRole({ id, state, leader, peer }: SimulatedMember): boolean {
  if (
    !peer?.report.isServing ||
    peer.server === null ||
    leader === null ||
    !peer.membership.committed.votingMembers.has(leader)
  )
    return false;
  return (state === 'observing') === peer.membership.committed.observingMembers.has(id);
}

/** An ensemble with an admin client that may reconfigure it. */
class ReconfigurableEnsemble {
  readonly zoo: SimulatedEnsemble;
  readonly members: SimulatedMember[];
  admin!: ZooKeeper;

  private constructor(options: Partial<SimulatedEnsembleOptions>) {
    this.zoo = new SimulatedEnsemble({
      seed: 7,
      // A reply that the network holds back is lost if its server leaves the ensemble meanwhile.
      network: { deferWriteProbability: 0 },
      ...options,
      server: { skipAcl: true, ...options.server },
      peer: { reconfigEnabled: true, ...options.peer },
    });
    this.members = [...this.zoo.members];
  }

  static async start(options: Partial<SimulatedEnsembleOptions> = {}): Promise<ReconfigurableEnsemble> {
    const ensemble = new ReconfigurableEnsemble(options);
    const { zoo } = ensemble;
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    ensemble.admin = await zoo.settle(zoo.connect('admin'));
    return ensemble;
  }

  member(id: number): SimulatedMember {
    return this.members.find((member) => member.id === BigInt(id)) ?? expect.unreachable();
  }

  /** Starts a new server whose configuration lists servers 1 to 3 and itself. */
  async startNew(id: number): Promise<SimulatedMember> {
    const { configuration, simulation } = this.zoo;
    const quorum = parseQuorum(`${[1, 2, 3, id].map((each) => line(each)).join('\n')}`, 'the list of a new server');
    const member = new SimulatedMember(simulation, { ...configuration, quorum, myId: serverId(BigInt(id)) });
    this.members.push(member);
    await this.zoo.settle(member.start());
    await simulation.runUntil(() => member.peer?.report.isServing === true);
    return member;
  }

  async change(change: Reconfiguration): Promise<string> {
    const { data } = await this.zoo.settle(this.admin.reconfigure(change));
    return String(data);
  }

  /** Submits the changes concurrently and returns the result code of each. */
  resultCodes(...changes: Reconfiguration[]): Promise<(number | undefined)[]> {
    const codes = changes.map((change) =>
      this.admin.reconfigure(change).then(
        () => ErrorCode.OK,
        (error: OperationError) => error.code,
      ),
    );
    return this.zoo.settle(Promise.all(codes));
  }

  /** Waits until all running servers are serving with the same configuration, and returns it. */
  async waitForSameConfig(): Promise<string> {
    const running = (): SimulatedMember[] => this.members.filter(({ peer }) => peer !== null);
    const texts = (): Set<string> => new Set(running().map(({ peer }) => peer?.membership.committed.toText() ?? ''));
    await this.zoo.simulation.runUntil(
      () => texts().size === 1 && this.zoo.isAgreed(running()) && running().every((member) => isServingInRole(member)),
    );
    return [...texts()].join();
  }

  states(): string[] {
    return this.members.map(({ state }) => state);
  }

  get electionsWon(): number {
    const logs = this.members.flatMap(({ machine }) => machine.logEntries);
    return logs.filter(({ message }) => /was won by/.test(message)).length;
  }
}

describe('a configuration', () => {
  test('from zoo.cfg gets a version from its first leader', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    expect(await ensemble.waitForSameConfig()).toBe([line(1), line(2), line(3), 'version=100000000'].join('\n'));
    const { data, stat } = await ensemble.zoo.settle(ensemble.admin.getConfig());
    expect([String(data), stat.version]).toEqual([await ensemble.waitForSameConfig(), -1]);
    proves('RC-06');
  });

  test('is persisted on every server', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    const text = await ensemble.change({ members: [line(1), line(2), line(3, 'observer')] });
    await ensemble.waitForSameConfig();
    // The files are written in the background. configuration-stalls.test.ts covers the time until they are durable.
    const isDurable = ({ peer }: SimulatedMember): boolean => peer?.member.configurationStore.pending === null;
    await ensemble.zoo.simulation.runUntil(() => ensemble.members.every(isDurable));
    for (const member of ensemble.members) member.crash();
    for (const { machine } of ensemble.members) {
      machine.restart();
      const initial = { ...ensemble.zoo.configuration, myId: serverId(BigInt(machine.name.slice(3))) };
      expect(loadConfigurationFromDisk(machine.world.disk, initial).quorum.toText()).toBe(text);
    }
  });
});

describe('a running ensemble', () => {
  test('adds non-voting followers, which then count toward the quorum', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    for (const id of [4, 5]) await ensemble.startNew(id);
    expect(ensemble.states()).toEqual(['following', 'following', 'leading', 'following', 'following']);
    const changed: string[] = [];
    await ensemble.zoo.settle(ensemble.admin.getConfig({ watch: ({ type }) => changed.push(type) }));
    const text = await ensemble.change({ joining: [line(4), line(5)] });
    expect(text.split('\n').slice(0, -1)).toEqual([1, 2, 3, 4, 5].map((id) => line(id)));
    expect(await ensemble.waitForSameConfig()).toBe(text);
    expect(changed).toEqual(['NodeDataChanged']);
    const alice = await ensemble.zoo.settle(ensemble.zoo.connect('alice', { to: 3 }));
    for (const id of [1, 2]) ensemble.member(id).crash();
    await ensemble.zoo.settle(alice.create('/payout'));
    expect(ensemble.member(3).state).toBe('leading');
    proves('RC-07', 'RC-10');
  });

  test('can be reconfigured when its data is older than its configuration, as after restoring a backup', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ participants: 5 });
    const { zoo } = ensemble;
    for (let i = 0; i < 9; i++) await zoo.settle(ensemble.admin.create(`/${i}`));
    await ensemble.change({ joining: [line(1, 'observer')] });
    await ensemble.waitForSameConfig();
    for (const member of ensemble.members) member.crash();
    const data = `${zoo.configuration.server.dataDir}/version-2`;
    for (const { machine } of ensemble.members) {
      machine.restart();
      for (const name of machine.world.disk.list(data)) machine.world.disk.remove(`${data}/${name}`);
    }
    await zoo.settle(zoo.startAll());
    await ensemble.waitForSameConfig();
    ensemble.admin = await zoo.settle(zoo.connect('bob'));
    const text = await ensemble.change({ leaving: [2] });
    expect(await ensemble.waitForSameConfig()).toBe(text);
  });

  test('moves its only voter to another port', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ participants: 2, peer: { standaloneEnabled: false } });
    const { zoo } = ensemble;
    ensemble.admin = await zoo.settle(zoo.connect('bob', { to: 2 }));
    const text = await ensemble.change({ members: [line(1, 'observer'), line(2).replace('2888', '2889')] });
    await zoo.simulation.runFor(30_000);
    expect(ensemble.members.map(isServingInRole)).toEqual([true, true]);
    expect(await ensemble.waitForSameConfig()).toBe(text);
  });

  test('removes a server, which continues as a non-voting follower', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ participants: 4 });
    await ensemble.change({ leaving: [1] });
    await ensemble.waitForSameConfig();
    expect(ensemble.member(1).state).toBe('following');
    const alice = await ensemble.zoo.settle(ensemble.zoo.connect('alice', { to: 4 }));
    ensemble.member(2).crash();
    await ensemble.zoo.settle(alice.create('/payout'));
    ensemble.member(3).crash();
    await ensemble.zoo.simulation.runFor(60_000);
    expect(ensemble.states()).not.toContain('leading');
    proves('RC-12');
  });

  test('hands over leadership without an election when the leader is removed', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ participants: 4 });
    expect(ensemble.member(4).state).toBe('leading');
    const { electionsWon } = ensemble;
    await ensemble.change({ leaving: [4] });
    await ensemble.waitForSameConfig();
    expect(ensemble.states()).toEqual(['following', 'following', 'leading', 'following']);
    expect(ensemble.electionsWon).toBe(electionsWon);
    proves('ZB-21', 'ZB-22');
  });

  test('turns a voter into an observer, and an observer into a voter', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ observers: 1 });
    await ensemble.change({ joining: [line(1, 'observer'), line(4)] });
    await ensemble.waitForSameConfig();
    expect(ensemble.states()).toEqual(['observing', 'following', 'leading', 'following']);
    await ensemble.change({ joining: [line(3, 'observer'), line(1)] });
    await ensemble.waitForSameConfig();
    expect(ensemble.states()[2]).toBe('observing');
    proves('RC-13');
  });

  test('moves servers to other ports', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    const { zoo } = ensemble;
    const connectedClient = await zoo.settle(zoo.connect('alice', { to: 1 }));
    const moved = 'server.1=zoo1:2889:3889:participant;0.0.0.0:2182';
    await ensemble.change({ joining: [moved] });
    expect(await ensemble.waitForSameConfig()).toContain(moved);
    await zoo.settle(connectedClient.create('/payout'));
    expect(connectedClient.status).toBe('connected');
    await expect(zoo.settle(zoo.connect('bob', { to: 1, connectTimeoutMs: 3000 }))).rejects.toThrow();
    // A restarted server reaches server 1 at its new election port, and the leader at its old ports.
    ensemble.member(2).crash();
    await zoo.settle(ensemble.member(2).start());
    await ensemble.waitForSameConfig();
    // A leader whose quorum port changes must step down.
    await ensemble.change({ joining: ['server.3=zoo3:2889:3889:participant;2181'] });
    // The followers keep their old vote until their role has ended, which `waitForSameConfig` alone would accept.
    await zoo.simulation.runUntil(() => [1, 2].some((id) => ensemble.member(id).state === 'leading'));
    await ensemble.waitForSameConfig();
    expect(ensemble.member(3).state).toBe('following');
  });

  test('keeps the old client port if the new one is in use', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    const { zoo } = ensemble;
    const { network } = ensemble.member(1).machine.world;
    await zoo.settle(network.listen({ host: '', port: 2182 }, () => {}));
    await ensemble.change({ joining: [line(1, 'participant', 2182)] });
    await ensemble.waitForSameConfig();
    const alice = await zoo.settle(zoo.connect('alice', { to: 1 }));
    await zoo.settle(alice.create('/payout'));
    const messages = ensemble.member(1).machine.logEntries.map(({ message }) => message);
    expect(messages).toContain('cannot bind client address *:2182; keeping *:2181');
  });

  test('switches to groups and weights', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ participants: 5 });
    const groups = [
      'group.1=1:2:3',
      'group.2=4:5',
      'weight.1=1',
      'weight.2=1',
      'weight.3=1',
      'weight.4=1',
      'weight.5=0',
    ];
    const text = await ensemble.change({ members: [...[1, 2, 3, 4, 5].map((id) => line(id)), ...groups] });
    expect(text.split('\n')).toEqual(expect.arrayContaining(groups));
    await ensemble.waitForSameConfig();
    expect(ensemble.member(5).state).toBe('following');
    expect(await ensemble.resultCodes({ leaving: [1] })).toEqual([ErrorCode.BadArguments]);
    ensemble.member(4).crash();
    await ensemble.zoo.simulation.runFor(60_000);
    expect(ensemble.states()).not.toContain('leading');
    proves('RC-03');
  });
});

test.each([
  [4n, []],
  [5n, [2n]],
])('a leader hands over only to a follower that has logged the reconfiguration (ACK %s)', async (acked, expected) => {
  const ensemble = await ReconfigurableEnsemble.start();
  const { member } = ensemble.member(3).peer ?? expect.unreachable();
  const designated: bigint[] = [];
  const synced = [{ id: serverId(2n), isFollower: true }];
  const change = new ReconfigCoordinator(
    { ...member, designateLeader: (id) => designated.push(id) },
    { synced },
    () => new Map([[serverId(2n), zxid(0x1_0000_0000n + acked)]]),
    () => {},
  );
  member.membership.propose(parseQuorum(`${line(1)}\n${line(2)}\nversion=100000005`, 'the proposal'));
  change.onCommit(zxid(0x1_0000_0005n));
  expect(designated).toEqual(expected);
});

describe('an ensemble that is partitioned during a reconfiguration', () => {
  test.each([
    ['the leaving servers', [1, 2]],
    ['the joining servers', [4, 5]],
  ])('commits nothing without %s', async (_, missing) => {
    const ensemble = await ReconfigurableEnsemble.start();
    const { zoo } = ensemble;
    for (const id of [4, 5]) await ensemble.startNew(id);
    const admin = await zoo.settle(zoo.connect('alice', { to: 3 }));
    const others = [1, 2, 3, 4, 5].filter((id) => !missing.includes(id));
    const { network } = zoo.simulation;
    for (const one of missing) for (const other of others) network.partition(`zoo${one}`, `zoo${other}`);
    const change = admin.reconfigure({ members: [3, 4, 5].map((id) => line(id)) }).then(
      () => 'done',
      () => 'outcome unknown',
    );
    expect(await zoo.settle(change)).toBe('outcome unknown');
    await zoo.simulation.runFor(60_000);
    const leaders = ensemble.members.filter(({ state }) => state === 'leading');
    // Servers that saw the proposal need a joint quorum. Those that did not continue with the old configuration.
    expect(leaders.map(({ id }) => missing.includes(Number(id)))).toEqual(missing.includes(1) ? [true] : []);
    network.heal();
    await ensemble.waitForSameConfig();
    const bob = await zoo.settle(zoo.connect('bob'));
    await zoo.settle(bob.create('/payout'));
    proves('ZB-10');
  });

  test('a server that syncs in the meantime does not treat the change as committed', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    const { zoo } = ensemble;
    for (const id of [4, 5]) await ensemble.startNew(id);
    const before = await ensemble.waitForSameConfig();
    const admin = await zoo.settle(zoo.connect('alice', { to: 3 }));
    ensemble.member(1).kill();
    for (const id of [4, 5]) zoo.simulation.network.partition('zoo3', `zoo${id}`);
    const change = admin.reconfigure({ members: [3, 4, 5].map((id) => line(id)) });
    await zoo.settle(ensemble.member(1).start());
    await zoo.simulation.runUntil(() => ensemble.member(1).peer?.report.isServing === true);
    expect(ensemble.member(1).peer?.membership.proposed?.votingMembers.has(serverId(5n))).toBe(true);
    expect(ensemble.member(1).peer?.membership.committed.toText()).toBe(before);
    zoo.simulation.network.heal();
    const { data } = await zoo.settle(change);
    expect(await ensemble.waitForSameConfig()).toBe(String(data));
  });
});

describe('a client that tracks the server list', () => {
  test('keeps its session after the servers that it first used are removed', async () => {
    const ensemble = await ReconfigurableEnsemble.start();
    const { zoo } = ensemble;
    for (const id of [4, 5]) await ensemble.startNew(id);
    const alice = await zoo.settle(zoo.connect('alice', { to: 1 }));
    const stop = alice.followServerList();
    await ensemble.change({ joining: [line(4), line(5)] });
    await ensemble.change({ leaving: [1, 2] });
    await ensemble.waitForSameConfig();
    for (const id of [1, 2]) ensemble.member(id).crash();
    await zoo.settle(alice.until('connected'));
    await zoo.settle(alice.create('/payout'));
    stop();
    await zoo.settle(alice.close());
  });

  test.each([
    ['server.1=zoo1:2888:3888:participant;0.0.0.0:2181', ['zoo1:2181']],
    ['server.1=[0:0:0:0:0:0:0:1]:1:2:observer;[0:0:0:0:0:0:0:0]:2181', ['[0:0:0:0:0:0:0:1]:2181']],
    ['server.1=a:1:2|b:1:2:participant;10.0.0.1:2181\nversion=5', ['10.0.0.1:2181']],
    ['server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant\nversion=1', []],
    ['', []],
  ])('reads %j', (config, addresses) => {
    expect(parseClientAddresses(config).map(formatAddress)).toEqual(addresses);
  });
});

describe('a reconfiguration is rejected', () => {
  test('if its quorum depends on a follower that has not yet learned that it is an observer', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ observers: 1 });
    const { member } = ensemble.member(3).peer ?? expect.unreachable();
    const synced = [1n, 2n, 4n].map((id) => ({ id: serverId(id), isFollower: true }));
    const change = new ReconfigCoordinator(
      member,
      { synced },
      () => new Map(),
      () => {},
    );
    const request = { joiningServers: line(4), leavingServers: '1,2', newMembers: null, curConfigId: -1n };
    expect(() => change.prepare(request, zxid(0x1_0000_0009n))).toThrow('NewConfigNoQuorum');
  });

  test.each<[string, Reconfiguration, number]>([
    ['with a version mismatch', { leaving: [1], version: 5n }, ErrorCode.BadVersion],
    ['with a malformed server line', { joining: ['some thing'] }, ErrorCode.BadArguments],
    ['with a server that has no client port', { joining: ['server.4=zoo4:2888:3888'] }, ErrorCode.BadArguments],
    ['with the address of another server', { joining: ['server.4=zoo3:2888:3889;2182'] }, ErrorCode.BadArguments],
    ['if it leaves only one server', { leaving: [1, 2] }, ErrorCode.BadArguments],
    [
      'if too many of the new servers are not connected',
      { joining: [4, 5, 6, 7].map((id) => line(id)) },
      ErrorCode.NewConfigNoQuorum,
    ],
  ])('%s', async (_, change, code) => {
    const ensemble = await ReconfigurableEnsemble.start();
    expect(await ensemble.resultCodes(change)).toEqual([code]);
    proves('RC-07', 'RC-08', 'RC-09');
  });

  test('without permission, or while another one is in progress', async () => {
    const ensemble = await ReconfigurableEnsemble.start({ server: { skipAcl: false } });
    expect(await ensemble.resultCodes({ leaving: [1] })).toEqual([ErrorCode.NoAuth]);
    proves('RC-11');
    const other = await ReconfigurableEnsemble.start();
    const both = [4, 5].map((id) => ({ joining: [line(id, 'observer')] }));
    expect(await other.resultCodes(...both)).toEqual([ErrorCode.OK, ErrorCode.ReconfigInProgress]);
    proves('RC-08');
  });
});
