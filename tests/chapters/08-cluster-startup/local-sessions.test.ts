/** Tests of local sessions, which exist on one ensemble member only until they are upgraded to global sessions. */
import { beforeEach, describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { CLIENT_PORT, SimulatedEnsemble, type ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

const FOLLOWER = 1;
const LEADER = 3;
const { ephemeral } = CreateMode;

let zoo: SimulatedEnsemble;

async function start(localSessionsUpgradingEnabled: boolean): Promise<void> {
  const peer = { localSessionsEnabled: true, localSessionsUpgradingEnabled };
  zoo = new SimulatedEnsemble({ seed: 1, peer, server: { fourLetterWordsWhitelist: ['*'] } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
}
beforeEach(() => start(true));

const client = (name: string, to: number): Promise<ZooKeeper> => zoo.settle(zoo.connect(name, { to }));

/** The number of global sessions on each server. */
async function globalCounts(): Promise<number[]> {
  await zoo.simulation.runFor(100);
  return zoo.members.map(({ peer }) => peer?.database.sessionTimeoutsMs.size ?? -1);
}

/** Reads `zk_local_sessions` from `mntr`, using a separate machine. */
async function localCount(id: number): Promise<string | undefined> {
  const { network } = zoo.simulation.machine('monitor').world;
  let text = '';
  const response = new Promise<void>((resolve) => {
    const data = (bytes: Uint8Array): void => {
      text += Buffer.from(bytes).toString();
    };
    const handler = { data, closed: () => resolve() };
    network.connect({ host: `zoo${id}`, port: CLIENT_PORT }, handler).write(Buffer.from('mntr'));
  });
  await zoo.settle(response);
  return /^zk_local_sessions\t(.*)$/m.exec(text)?.[1];
}

describe.each([
  ['a follower', FOLLOWER],
  ['the leader', LEADER],
])('a local session on %s', (_, id) => {
  test('needs no transaction, and can read and write', async () => {
    const writer = await client('alice', id);
    await zoo.settle(writer.create('/payout', '1'));
    const before = zoo.member(LEADER).peer?.database.lastAppendedZxid;
    const reader = await client('bob', id);
    expect((await zoo.settle(reader.getData('/payout'))).data?.toString()).toBe('1');
    await zoo.settle(reader.close());
    expect(zoo.member(LEADER).peer?.database.lastAppendedZxid).toBe(before);
    expect(await globalCounts()).toEqual([0, 0, 0]);
    await expect(zoo.settle(reader.getData('/payout'))).rejects.toThrow('SessionExpired');
    proves('SE-13', 'SE-17');
  });

  test('is upgraded before its first ephemeral node, and then survives a crash of its server', async () => {
    const worker = await client('alice', id);
    const { sessionId } = worker;
    // Pipelined, so the second request arrives while the upgrade is in flight.
    await zoo.settle(Promise.all([worker.create('/w1', '', { mode: ephemeral }), worker.create('/plain')]));
    expect(worker.sessionId).toBe(sessionId);
    expect(await globalCounts()).toEqual([1, 1, 1]);
    worker.updateServerList('zoo2:2181');
    zoo.member(id).crash();
    await zoo.simulation.runUntil(
      () => zoo.member(2).peer?.report.isServing === true && worker.state === 'SyncConnected',
    );
    expect(worker.sessionId).toBe(sessionId);
    expect((await zoo.settle(worker.exists('/w1')))?.ephemeralOwner).toBe(sessionId);
    await zoo.settle(worker.close());
    const other = await client('bob', 2);
    expect(await zoo.settle(other.exists('/w1'))).toBeNull();
    proves('SE-14', 'SE-15');
  });

  test('is upgraded for an ephemeral node in a multi', async () => {
    const worker = await client('alice', id);
    await zoo.settle(
      worker.multi([
        { op: 'create', path: '/plain' },
        { op: 'create', path: '/w1', mode: ephemeral },
      ]),
    );
    expect(await globalCounts()).toEqual([1, 1, 1]);
  });

  test('can be resumed on its own server, but counts as expired on any other', async () => {
    const first = await client('alice', id);
    const { sessionId } = first;
    zoo.member(id).peer?.dropClients();
    await zoo.simulation.runUntil(() => first.state !== 'SyncConnected');
    await zoo.simulation.runUntil(() => first.state === 'SyncConnected');
    expect(first.sessionId).toBe(sessionId);
    first.updateServerList('zoo2:2181');
    await zoo.simulation.runUntil(() => first.state === 'Expired');
    proves('SE-16');
  });

  test('expires when its client is silent', async () => {
    const silent = await client('alice', id);
    expect(await localCount(id)).toBe('1');
    zoo.simulation.network.partition('alice', `zoo${id}`);
    await zoo.simulation.runFor(3 * silent.sessionTimeoutMs);
    expect(await localCount(id)).toBe('0');
  });
});

test('with upgrading disabled, a local session cannot create ephemeral nodes but stays usable', async () => {
  await start(false);
  for (const id of [FOLLOWER, LEADER]) {
    const worker = await client(`worker-${id}`, id);
    const rejected = worker.create(`/w${id}`, '', { mode: ephemeral });
    await expect(zoo.settle(rejected)).rejects.toThrow('EphemeralOnLocalSession');
    expect(await zoo.settle(worker.create(`/plain${id}`))).toBe(`/plain${id}`);
  }
  expect(await globalCounts()).toEqual([0, 0, 0]);
  proves('SE-14');
});
