import { describe, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 2000;

async function startEnsemble(options: SimulatedEnsembleOptions): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble(options);
  await zoo.settle(zoo.startAll());
  return zoo;
}

describe('an ensemble', () => {
  test.each([1, 2, 3])(
    'of three voters and an observer elects the best candidate, and the observer observes (seed %i)',
    async (seed) => {
      const zoo = await startEnsemble({ seed, observers: 1 });
      await zoo.untilAgreed();
      expect(zoo.states()).toEqual({ zoo1: 'following', zoo2: 'following', zoo3: 'leading', zoo4: 'observing' });
      proves('EL-07', 'EL-12');
    },
  );

  test.each([3, 5, 7])(
    'of %i elects a new leader after a leader crash, and the old leader rejoins as a follower',
    async (participants) => {
      const zoo = await startEnsemble({ seed: participants, participants });
      await zoo.untilAgreed();
      const crashed = zoo.leader;
      crashed?.crash();
      await zoo.untilAgreed();
      const second = zoo.leader;
      expect(second).not.toBe(crashed);
      await zoo.settle(crashed?.start() ?? Promise.reject());
      await zoo.untilAgreed();
      expect(zoo.leader).toBe(second);
      expect(crashed?.state).toBe('following');
    },
  );

  test('accepts requests as large as a standalone server does, on every member', async () => {
    const zoo = await startEnsemble({ seed: 1, observers: 1 });
    await zoo.untilAgreed();
    const data = 'x'.repeat(1_000_000);
    for (const id of [1, 2, 3, 4]) {
      const client = await zoo.settle(zoo.connect(`client-${id}`, { to: id }));
      expect(await zoo.settle(client.create(`/${id}`, data))).toBe(`/${id}`);
      expect((await zoo.settle(client.getData(`/${id}`))).data).toHaveLength(data.length);
      await zoo.settle(client.close());
    }
  });

  test.each([
    ['write', { failWrites: 1 }],
    ['fsync', { failSyncs: 1 }],
  ])("fails over when the leader's disk cannot %s, and the leader logs the error", async (_, faults) => {
    const zoo = await startEnsemble({ seed: 1 });
    await zoo.untilAgreed();
    const broken = zoo.leader as SimulatedMember;
    const client = await zoo.settle(zoo.connect('alice'));
    await zoo.settle(client.create('/before'));
    Object.assign(broken.machine.disk.faults, faults);
    await zoo.settle(client.create('/lost').catch(() => {}));
    await zoo.simulation.runUntil(() => broken.failure !== null);
    expect(broken.failure?.message).toMatch(/EIO/);
    expect(broken.machine.logEntries.at(-1)).toMatchObject({
      level: 'error',
      message: /shutting down after a fatal error/,
    });
    await zoo.untilAgreed();
    await zoo.simulation.runUntil(() => client.status === 'connected');
    await zoo.settle(client.create('/after'));
    expect((await zoo.settle(client.getChildren('/'))).children).toEqual(expect.arrayContaining(['before', 'after']));
  });

  test('has no leader until a quorum is running', async () => {
    const zoo = new SimulatedEnsemble({ seed: 1, participants: 5 });
    for (const id of [1, 2]) await zoo.settle(zoo.member(id).start());
    await zoo.simulation.runFor(120_000);
    expect(zoo.states()).toMatchObject({ zoo1: 'looking', zoo2: 'looking', zoo3: 'down' });
    await zoo.settle(zoo.member(3).start());
    await zoo.untilAgreed();
    expect(zoo.leader?.id).toBe(3n);
  });

  test('that is partitioned ends up with one leader on the majority side, and reunites after healing', async () => {
    const zoo = await startEnsemble({ seed: 4, participants: 5 });
    await zoo.untilAgreed();
    for (const one of ['zoo1', 'zoo2', 'zoo3']) {
      for (const other of ['zoo4', 'zoo5']) zoo.simulation.network.partition(one, other);
    }
    await zoo.simulation.runFor(30 * TICK_MS);
    expect(zoo.states()).toEqual({
      zoo1: 'following',
      zoo2: 'following',
      zoo3: 'leading',
      zoo4: 'looking',
      zoo5: 'looking',
    });
    zoo.simulation.network.heal();
    await zoo.untilAgreed();
    expect(zoo.leader?.id).toBe(3n);
  });

  test('with hierarchical quorums elects a leader only with a quorum of groups', async () => {
    const lines = ['group.1=1:2:3', 'group.2=4:5', 'group.3=6:7', 'weight.7=0'];
    const zoo = new SimulatedEnsemble({ seed: 2, participants: 7, lines });
    for (const id of [1, 2, 3, 4]) await zoo.settle(zoo.member(id).start());
    await zoo.simulation.runFor(60_000);
    expect(zoo.leaders).toEqual([]);
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    // Server 7 has weight 0, so it cannot lead.
    expect(zoo.leader?.id).toBe(6n);
    proves('EL-01', 'EL-19');
  });

  test('serves clients on any of its servers', async () => {
    const zoo = await startEnsemble({ seed: 1 });
    await zoo.untilAgreed();
    const alice = await zoo.settle(zoo.connect('alice', { to: 1 }));
    const bob = await zoo.settle(zoo.connect('bob', { to: 3 }));
    await zoo.settle(alice.create('/greeting', 'hello'));
    await zoo.settle(bob.sync('/greeting'));
    expect((await zoo.settle(bob.getData('/greeting'))).data?.toString()).toBe('hello');
  });

  test('rejects clients while there is no leader', async () => {
    const zoo = new SimulatedEnsemble({ seed: 1 });
    await zoo.settle(zoo.member(1).start());
    const connecting = zoo.connect('alice', { sessionTimeoutMs: 5000 }).then(
      () => 'connected',
      (error: Error) => error.name,
    );
    expect(await zoo.settle(connecting)).not.toBe('connected');
  });

  test('shuts down gracefully and restarts from its data', async () => {
    const zoo = await startEnsemble({ seed: 6 });
    await zoo.untilAgreed();
    await zoo.settle(Promise.all(zoo.members.map((member) => member.stop())));
    expect(zoo.states()).toEqual({ zoo1: 'down', zoo2: 'down', zoo3: 'down' });
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    expect(zoo.members.map(({ failure }) => failure)).toEqual([null, null, null]);
  });

  test('reports which member failed to start, and why', async () => {
    const zoo = new SimulatedEnsemble({ seed: 1 });
    const one = zoo.member(1);
    one.machine.disk.faults.failReads = Number.POSITIVE_INFINITY;
    await expect(zoo.settle(one.start())).rejects.toThrow('EIO');
    expect(one.failure?.message).toContain('EIO');
    expect(one.state).toBe('down');
    expect(() => zoo.member(9)).toThrow('the ensemble has no server 9');
  });

  test('produces the same run from the same seed', async () => {
    const eventsOf = async (seed: number): Promise<string> => {
      const zoo = new SimulatedEnsemble({ seed, observers: 1 });
      const events: string[] = [];
      zoo.simulation.onEvent((event) => events.push(`${event.atMs} ${event.kind}`));
      await zoo.settle(zoo.startAll());
      await zoo.untilAgreed();
      return events.join('\n');
    };
    const first = await eventsOf(5);
    expect(await eventsOf(5)).toBe(first);
    expect(await eventsOf(6)).not.toBe(first);
  });
});

test('a server outside the configuration follows without a vote, so that it can be added later', async () => {
  const zoo = await startEnsemble({ seed: 3, lines: ['version=100000005'], peer: { reconfigEnabled: true } });
  await zoo.untilAgreed();
  const { configuration, simulation, verifier } = zoo;
  const withFour = verifier.toText().replace(/version=.*/, 'server.4=zoo4:2888:3888');
  const quorum = parseQuorum(withFour, 'the list of the new one');
  const fourth = new SimulatedMember(simulation, { ...configuration, quorum, myId: serverId(4n) });
  await zoo.settle(fourth.start());
  await simulation.runUntil(() => fourth.state !== 'looking');
  expect([fourth.state, fourth.leader, fourth.peer?.membership.committed.version]).toEqual([
    'following',
    3n,
    0x1_0000_0005n,
  ]);
  expect(zoo.states()).toEqual({ zoo1: 'following', zoo2: 'following', zoo3: 'leading' });
  proves('RC-12');
});

test('with two servers, one leads alone if the oracle allows it, and the other follows when it returns', async () => {
  const { configuration, simulation, verifier } = new SimulatedEnsemble({ seed: 3, participants: 2 });
  const [one, two] = [1n, 2n].map((id) => {
    const quorumOptions = { askOracle: () => id === 1n };
    const quorum = parseQuorum(verifier.toText(), 'the list of two', quorumOptions);
    return new SimulatedMember(simulation, { ...configuration, quorum, quorumOptions, myId: serverId(id) });
  }) as [SimulatedMember, SimulatedMember];
  await simulation.settle(one.start());
  await simulation.runUntil(() => one.state === 'leading');
  await simulation.settle(two.start());
  await simulation.runUntil(() => two.state === 'following');
  expect(two.leader).toBe(1n);
  one.crash();
  await simulation.runFor(60 * TICK_MS);
  expect(two.state).toBe('looking');
  proves('EL-20');
});

test('with two servers, the oracle lets the leader commit a proposal that the lost follower never acknowledged', async () => {
  const { configuration, simulation, verifier } = new SimulatedEnsemble({ seed: 3, participants: 2 });
  const [one, two] = [1n, 2n].map((id) => {
    const quorumOptions = { askOracle: () => id === 2n };
    const quorum = parseQuorum(verifier.toText(), 'the list of two', quorumOptions);
    return new SimulatedMember(simulation, { ...configuration, quorum, quorumOptions, myId: serverId(id) });
  }) as [SimulatedMember, SimulatedMember];
  await simulation.settle(Promise.all([one.start(), two.start()]));
  await simulation.runUntil(() => one.state === 'following' && two.peer?.report.isServing === true);
  const client = await simulation.settle(
    connect(simulation.machine('alice').world, 'zoo2:2181', { sessionTimeoutMs: 40_000 }),
  );
  await simulation.runFor(5 * TICK_MS);
  simulation.network.partition('zoo1', 'zoo2');
  expect(await simulation.settle(client.create('/payout'))).toBe('/payout');
  expect(two.state).toBe('leading');
  proves('EL-20');
});

test('a leader that continues on the word of its oracle commits a write only after its fsync', async () => {
  const { configuration, simulation, verifier } = new SimulatedEnsemble({ seed: 3, participants: 2 });
  const quorumOptions = { askOracle: () => true };
  const quorum = parseQuorum(verifier.toText(), 'the list of two', quorumOptions);
  const alone = new SimulatedMember(simulation, { ...configuration, quorum, quorumOptions, myId: serverId(1n) });
  await simulation.settle(alone.start());
  await simulation.runUntil(() => alone.peer?.report.isServing === true);
  const client = await simulation.settle(connect(simulation.machine('alice').world, 'zoo1:2181'));
  const reader = await simulation.settle(connect(simulation.machine('bob').world, 'zoo1:2181'));
  alone.machine.stallDisk(2 * TICK_MS);
  const created = client.create('/payout');
  await simulation.runFor(TICK_MS);
  expect(await simulation.settle(reader.exists('/payout'))).toBeNull();
  expect(await simulation.settle(created)).toBe('/payout');
});

test('across many runs with crashes and partitions, two leaders never both have a quorum', async () => {
  let elections = 0;
  for (let seed = 1; seed <= 15; seed++) {
    const zoo = await startEnsemble({ seed, participants: seed % 2 ? 3 : 5 });
    const { random, network } = zoo.simulation;
    const leadingSince = new Map<bigint, number>();
    zoo.simulation.onEvent(({ atMs }) => {
      for (const { id, state } of zoo.members) {
        if (state !== 'leading') leadingSince.delete(id);
        else if (!leadingSince.has(id)) leadingSince.set(id, atMs);
      }
      // A leader steps down after `syncLimit` if it loses its quorum, and after `initLimit` if it never had one.
      const settled = [...leadingSince].filter(([, sinceMs]) => atMs - sinceMs > 12 * TICK_MS);
      expect(settled.length, `seed ${seed}, ${atMs} ms`).toBeLessThanOrEqual(1);
    });
    for (let round = 0; round < 6; round++) {
      const member = zoo.members[random.integer(zoo.members.length)];
      const kind = random.integer(3);
      if (kind === 0 && member?.peer) member.crash();
      else if (kind === 1 && member) network.isolate(member.machine.name);
      else member?.machine.freeze(random.integer(20_000));
      await zoo.simulation.runFor(random.integer(40_000));
      network.heal();
      await zoo.settle(zoo.startAll());
      await zoo.simulation.runFor(random.integer(20_000));
    }
    await zoo.untilAgreed();
    expect(zoo.members.every(({ failure }) => failure === null)).toBe(true);
    elections += zoo.members.reduce(
      (sum, { machine }) => sum + machine.logEntries.filter(({ message }) => /was won by/.test(message)).length,
      0,
    );
  }
  expect(elections).toBeGreaterThan(120);
});

test("a leader's report lists its observers as soon as they serve, which lab 19 relies on", async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  expect(zoo.leader?.peer?.server?.chain.report?.observers?.map(({ id }) => id)).toEqual([4n]);
});
