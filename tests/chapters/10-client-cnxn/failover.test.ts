/** Tests of failover: the order in which the client tries servers, and the state that it carries to the next one. */
import { describe, expect, test } from 'vitest';
import { ErrorCode, type KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect, type NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const codeOf = (error: KeeperException): ErrorCode => error.code;

describe('with several servers', () => {
  test('the client tries each server once per round, even if it is listed twice', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const fixture = new ClientFixture(seed);
      for (const name of ['a', 'b', 'c']) await fixture.server({}, name);
      const attempted: string[] = [];
      fixture.simulation.onEvent((event) => {
        if (event.kind === 'connect') attempted.push(event.to);
      });
      await fixture.connect('a,a:2181,b,a,c,b,b/app');
      for (const name of ['a', 'b', 'c']) fixture.simulation.machine(name).kill();
      await fixture.until(() => attempted.length === 10);
      const [first, second, third] = attempted;
      expect([first, second, third].sort()).toEqual(['a', 'b', 'c']);
      expect(attempted).toEqual([first, second, third, first, second, third, first, second, third, first]);
    }
  });

  test('the session survives when two of three servers stop responding', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const fixture = new ClientFixture(seed);
      const servers = new Map([
        ['a', await fixture.server({}, 'a')],
        ['b', await fixture.server({}, 'b')],
        ['c', await fixture.server({}, 'c')],
      ]);
      const zk = await fixture.connect('a,b,c', { sessionTimeoutMs: 30_000 });
      const [serving] = [...servers].find(([, { connections }]) => connections.length > 0) as [string, unknown];
      const [next, last] = ['a', 'b', 'c'].filter((name) => name !== serving) as [string, string];
      const silentAtMs = fixture.simulation.nowMs;
      fixture.simulation.network.partition('client', serving);
      fixture.simulation.network.partition('client', next);
      await fixture.until(() => zk.state === 'Disconnected');
      await fixture.until(() => zk.state !== 'Disconnected');
      expect(servers.get(last)?.connections).toHaveLength(1);
      // The client reconnected within the session timeout.
      expect(fixture.simulation.nowMs - silentAtMs).toBeLessThan(30_000);
    }
  });
});

describeWithPeers([peers.apacheServer], 'an ensemble [apache]', () => {
  test('the session, its ephemeral node and its watches survive a server crash', async () => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], GENEROUS_LIMITS);
    await Promise.all([1, 2, 3].map((id) => zoo.startApache(id)));
    await zoo.waitUntilServing();
    const members = [...zoo.members.values()];
    const servers = members.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join();

    const connectedTo: number[] = [];
    const log = { info: (text: string) => connectedTo.push(Number(/:(\d+),/.exec(text)?.[1])), warn() {}, error() {} };
    const open = (chroot: string, options: NodeConnectOptions): Promise<ZooKeeper> =>
      connect(`${servers}${chroot}`, { connectTimeoutMs: 120_000, ...options });
    await using other = await open('', { log: { ...log, info() {} } });
    await other.create('/app');
    await using zk = await open('/app', { log });
    const { sessionId } = zk;
    await zk.create('/mine', '', { mode: CreateMode.ephemeral });
    const seen: string[] = [];
    await zk.exists('/later', { watch: ({ type, path }) => path !== null && seen.push(`${type} ${path}`) });

    const serving = members.find(({ clientPort }) => clientPort === connectedTo[0]);
    await zoo.kill(serving?.id ?? 0);
    await eventually(
      'the client has reconnected to another server',
      () => connectedTo.length === 2 && zk.state === 'SyncConnected',
    );
    expect(connectedTo[1]).not.toBe(connectedTo[0]);
    expect(zk.sessionId).toBe(sessionId);
    expect((await zk.exists('/mine'))?.ephemeralOwner).toBe(sessionId);
    await eventually(
      'the remaining servers have elected a leader',
      async () => (await other.create('/app/later').catch(codeOf)) === ErrorCode.NodeExists,
    );
    await eventually('the watch has fired', () => seen.length > 0);
    expect(seen).toEqual(['NodeCreated /later']);
    proves('CL-04', 'CL-07', 'CL-10');
  });

  test('a client reads from a read-only server, and can write once there is a quorum', async () => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...GENEROUS_LIMITS, localSessionsEnabled: 'true' });
    const properties = { 'readonlymode.enabled': 'true' };
    await zoo.startApache(1, { properties });
    const log = SILENT_LOG;
    await using zk = await connect(zoo.connectString, { canBeReadOnly: true, connectTimeoutMs: 20_000, log });
    expect(zk.state).toBe('ConnectedReadOnly');
    expect(await zk.exists('/zookeeper')).not.toBeNull();
    await expect(zk.create('/a')).rejects.toMatchObject({ code: ErrorCode.NotReadOnly, outcome: 'notDone' });
    await zoo.startApache(2, { properties });
    await zk.until('connected');
    expect(await zk.create('/a')).toBe('/a');
    proves('CL-15');
  });
});
