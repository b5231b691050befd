import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type RunningEnsemble, startEnsemble } from '#commands/server/start-ensemble.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { proves } from '#tests/harness/proves.js';
import { AWKWARD_PREFIX, testDirectory } from '#tests/harness/temp-directories.node.js';

const QUIET = { config: { tickTime: 500 } };

/** Retries the write on connection loss. */
async function write(client: ZooKeeper, data: string): Promise<void> {
  for (;;) {
    try {
      await client.setData('/a', data);
      return;
    } catch (error) {
      if ((error as { code?: number }).code !== ErrorCode.ConnectionLoss) throw error;
    }
  }
}

async function dataOfAll(zoo: RunningEnsemble): Promise<string[]> {
  return Promise.all(
    zoo.members.map(async ({ connectString }) => {
      const client = await connect(connectString);
      await client.sync('/');
      const { data } = await client.getData('/a');
      await client.close();
      return String(data);
    }),
  );
}

test('an ensemble survives a killed leader and a partitioned leader, and all members converge', async () => {
  await using zoo = await startEnsemble(3, QUIET);
  const client = await connect(zoo.connectString);
  await client.create('/a', 'first');

  const killed = await zoo.leader();
  await killed.kill();
  expect(killed.pid).toBeNull();
  await write(client, 'without one');
  expect((await zoo.leader()).id).not.toBe(killed.id);
  await killed.restart();

  const isolated = await zoo.leader();
  await isolated.isolate();
  await write(client, 'without another');
  expect((await zoo.leader()).id).not.toBe(isolated.id);
  await isolated.heal();

  await zoo.leader();
  expect(await dataOfAll(zoo)).toEqual(['without another', 'without another', 'without another']);
  await client.close();
});

test('dropClients disconnects clients, and expireSession expires a session', async () => {
  await using zoo = await startEnsemble(3, QUIET);
  await using client = await connect(zoo.connectString, { retryDelayMs: 20 });
  await using other = await connect(zoo.connectString, { retryDelayMs: 20 });
  await client.create('/mine', '', { mode: CreateMode.ephemeral });
  const isDropped = client.until('suspended');
  await Promise.all(zoo.members.map((member) => member.dropClients()));
  await isDropped;
  await client.until('connected');
  await zoo.expireSession(client);
  await client.until('lost');
  await other.until('connected');
  await other.sync();
  expect(await other.exists('/mine')).toBeNull();
});

test('status lists a local session, and expireSession expires it by its ID', async () => {
  await using zoo = await startEnsemble(2, { config: { localSessionsEnabled: true } });
  await using client = await connect(zoo.connectString, { retryDelayMs: 20 });
  expect(await zoo.status()).toMatchObject({ leader: (await zoo.leader()).id, sessionIds: [client.sessionId] });
  await zoo.expireSession(client.sessionId);
  await client.until('lost');
  await zoo.close();
  await expect(zoo.members[0]?.restart()).rejects.toThrow('cannot start member 1: the ensemble is closed');
});

test('leader() rejects when there is no quorum', async () => {
  await using zoo = await startEnsemble(3, QUIET);
  await zoo.members[0]?.kill();
  await zoo.members[1]?.isolate();
  await expect(zoo.leader()).rejects.toThrow('no quorum: a leader needs 2 of 3 members, but only 1 is reachable');
});

test('an explicit dataDir is kept, and can be reused with the same number of members', async () => {
  const dataDir = testDirectory(AWKWARD_PREFIX);
  {
    await using zoo = await startEnsemble(3, { ...QUIET, dataDir });
    const client = await connect(zoo.connectString);
    await client.create('/a', 'kept');
    await client.close();
  }
  await expect(startEnsemble(5, { dataDir })).rejects.toThrow(
    `${dataDir} holds the data of a 3-member ensemble and cannot be used for 5; start 3 members or choose a different directory`,
  );
  await using zoo = await startEnsemble(3, { ...QUIET, dataDir });
  expect(await dataOfAll(zoo)).toEqual(['kept', 'kept', 'kept']);
});

test('invalid options and startup failures are reported with the reason', async () => {
  const start = startEnsemble as (...args: unknown[]) => Promise<RunningEnsemble>;
  await expect(start(1)).rejects.toThrow(new ConfigError('startEnsemble: count must be an integer from 2 to 9, not 1'));
  await expect(start(3, { dir: '/tmp' })).rejects.toThrow('unknown option "dir"; valid options are dataDir, config');
  await expect(start(3, { config: { tickTime: 'soon' } })).rejects.toThrow(/member \d failed to start: .*tickTime/);
});

test('members use consecutive admin and metrics ports', async () => {
  const [first, admin] = [await freePort([1]), await freePort([1])];
  const config = {
    'admin.serverPort': admin,
    'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpPort': first,
  };
  await using zoo = await startEnsemble(2, { config });
  const leader = await zoo.leader();
  for (const { id } of zoo.members) {
    const text = await (await fetch(`http://127.0.0.1:${first + id - 1}/metrics`)).text();
    expect(text).toContain('znode_count');
    expect(text.includes('synced_followers')).toBe(id === leader.id);
    const mode = await (await fetch(`http://127.0.0.1:${admin + id - 1}/ready`)).text();
    expect(mode).toBe(id === leader.id ? 'leader\n' : 'follower\n');
  }
  proves('ME-11');
});
