/** Tests session lifetimes under clock jumps, pauses and power losses. */
import { describe, expect, test } from 'vitest';
import { type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { serverIdOf } from '#09-session-creation/session-handshake.js';
import { TxnLog } from '#32-storage/txn-log.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 2000;
const TIMEOUT_MS = 6000;
const HOUR_MS = 3_600_000;
const EPHEMERAL = { mode: CreateMode.ephemeral };

async function startedServer(seed = 1): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed, config: { tickTimeMs: TICK_MS } });
  await zoo.settle(zoo.start());
  return zoo;
}

async function connected(zoo: SimulatedServer, name: string): Promise<ZooKeeper> {
  return zoo.settle(zoo.connect(name, { sessionTimeoutMs: TIMEOUT_MS, retryDelayMs: 200 }));
}

/** A client that owns an ephemeral node named after it. */
async function connectWithEphemeral(zoo: SimulatedServer, name: string): Promise<ZooKeeper> {
  const client = await connected(zoo, name);
  await zoo.settle(client.create(`/${name}`, '', EPHEMERAL));
  return client;
}

const exists = (zoo: SimulatedServer, path: string): boolean => zoo.nodes().some((node) => node.path === path);

/** @returns the time until the node was deleted */
async function waitForDeletion(zoo: SimulatedServer, path: string): Promise<number> {
  const startMs = zoo.simulation.nowMs;
  await zoo.simulation.runUntil(() => !exists(zoo, path));
  return zoo.simulation.nowMs - startMs;
}

function expectExpiryOnTime(silentForMs: number): void {
  // Never early, and late by at most one tick plus the time to log the closeSession.
  expect(silentForMs).toBeGreaterThanOrEqual(TIMEOUT_MS);
  expect(silentForMs).toBeLessThan(TIMEOUT_MS + TICK_MS + 10);
}

/** When the last packet from a machine reached the server. */
function lastPacketArrivalMs(zoo: SimulatedServer, from: string): number {
  const packet = zoo.transcript.entries.findLast((entry) => entry.kind === 'packet' && entry.from === from);
  return (packet?.kind === 'packet' && packet.arrivedMs) || Number.NaN;
}

describe('an idle session', () => {
  test('expires on time, which deletes its ephemeral nodes and triggers their watches', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = await startedServer(seed);
      await connectWithEphemeral(zoo, 'alice');
      const bob = await connected(zoo, 'bob');
      const events: string[] = [];
      const watch = ({ type, path }: { type: string; path: string | null }): void => {
        if (path !== null) events.push(`${type} ${path}`);
      };
      await zoo.settle(bob.exists('/alice', { watch }));
      await zoo.settle(bob.getChildren('/', { watch }));
      await zoo.simulation.runFor(seed * 500);
      // The client disappears without closing its session or its connection.
      zoo.simulation.network.isolate('alice');
      await zoo.simulation.runFor(5);
      const lastPacketMs = lastPacketArrivalMs(zoo, 'alice');
      await waitForDeletion(zoo, '/alice');
      expectExpiryOnTime(zoo.simulation.nowMs - lastPacketMs);
      await zoo.simulation.runFor(10);
      expect(events).toEqual(['NodeDeleted /alice', 'NodeChildrenChanged /']);
    }
  });

  test('has expired for a client that reconnects too late', async () => {
    const zoo = await startedServer();
    const alice = await connectWithEphemeral(zoo, 'alice');
    zoo.simulation.machine('alice').freeze(10_000);
    await zoo.simulation.runFor(9_000);
    expect(exists(zoo, '/alice')).toBe(false);
    await zoo.simulation.runFor(5_000);
    expect(alice.state).toBe('Expired');
    await expect(zoo.settle(alice.exists('/'))).rejects.toThrow(/SessionExpired/);
  });

  test('stays alive as long as its client pings', async () => {
    const zoo = await startedServer();
    const alice = await connectWithEphemeral(zoo, 'alice');
    await zoo.simulation.runFor(HOUR_MS, { maxEvents: 1_000_000 });
    expect([exists(zoo, '/alice'), alice.state]).toEqual([true, 'SyncConnected']);
  });

  test('that is closed gracefully ends at once, and stays closed after a crash', async () => {
    const zoo = await startedServer();
    const alice = await connectWithEphemeral(zoo, 'alice');
    await zoo.settle(alice.close());
    expect(exists(zoo, '/alice')).toBe(false);
    zoo.crash();
    await zoo.settle(zoo.restart());
    expect(exists(zoo, '/alice')).toBe(false);
    const session = { id: alice.sessionId, password: alice.sessionPassword };
    await expect(zoo.settle(zoo.connect('other', { session }))).rejects.toThrow(/SessionExpired/);
  });
});

describe('a wall clock that jumps', () => {
  test.each([HOUR_MS, -HOUR_MS])('by %i ms neither expires a session early nor keeps one alive', async (byMs) => {
    const zoo = await startedServer();
    const alice = await connectWithEphemeral(zoo, 'alice');
    await connectWithEphemeral(zoo, 'bob');
    for (let i = 0; i < 5; i++) {
      zoo.machine.jumpWallClock(byMs);
      await zoo.simulation.runFor(TIMEOUT_MS);
    }
    expect([exists(zoo, '/alice'), exists(zoo, '/bob')]).toEqual([true, true]);

    zoo.simulation.network.isolate('bob');
    await zoo.simulation.runFor(5);
    const lastPacketMs = lastPacketArrivalMs(zoo, 'bob');
    zoo.machine.jumpWallClock(byMs);
    await waitForDeletion(zoo, '/bob');
    expectExpiryOnTime(zoo.simulation.nowMs - lastPacketMs);
    expect([exists(zoo, '/alice'), alice.state]).toEqual([true, 'SyncConnected']);
  });

  test('affects the timestamps of nodes, which can go backward', async () => {
    const zoo = await startedServer();
    const alice = await connected(zoo, 'alice');
    const { stat: before } = await zoo.settle(alice.createWithStat('/a'));
    zoo.machine.jumpWallClock(-HOUR_MS);
    const after = await zoo.settle(alice.setData('/a', 'x'));
    expect(after.mtime).toBeLessThan(before.ctime);
    expect(after.mzxid).toBeGreaterThan(before.mzxid);
  });

  test("back to the previous start time does not cause an open session's id to be reused", async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    const { clock } = zoo.machine.world;
    const firstStartMs = clock.wallMs();
    await zoo.settle(zoo.start());
    const ids: SessionId[] = [];
    for (const name of ['a', 'b', 'c']) ids.push((await connected(zoo, name)).sessionId);
    for (let restart = 0; restart < 3; restart++) {
      zoo.crash();
      zoo.machine.restart();
      zoo.machine.jumpWallClock(firstStartMs - zoo.machine.world.clock.wallMs());
      await zoo.settle(zoo.start());
      for (const name of ['d', 'e']) ids.push((await connected(zoo, name + restart)).sessionId);
    }
    expect(new Set(ids).size).toBe(9);
    // Every session is still alive and has its own connection.
    await zoo.simulation.runFor(TIMEOUT_MS);
    expect(zoo.server?.cnxns.connections).toHaveLength(9);
  });
});

describe('a frozen server', () => {
  test('responds late but loses nothing', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const zoo = await startedServer(seed);
      const alice = await connectWithEphemeral(zoo, 'alice');
      const { sessionId } = alice;
      const writes = [1, 2, 3].map((i) => alice.create(`/${i}`));
      // Too short for the client to try another server.
      zoo.machine.freeze(TIMEOUT_MS / 2);
      await zoo.settle(Promise.all(writes));
      await zoo.simulation.runFor(TIMEOUT_MS);
      expect([alice.state, alice.sessionId, exists(zoo, '/alice')]).toEqual(['SyncConnected', sessionId, true]);
    }
  });

  test("can outlast the client's read timeout and still have the session when it resumes", async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const zoo = await startedServer(seed);
      const alice = await connectWithEphemeral(zoo, 'alice');
      const { sessionId } = alice;
      zoo.machine.freeze(TIMEOUT_MS + 1000);
      await zoo.simulation.runFor(3 * TIMEOUT_MS);
      expect([alice.state, alice.sessionId, exists(zoo, '/alice')]).toEqual(['SyncConnected', sessionId, true]);
      expect(zoo.formatTranscript()).toContain('no data from the server');
    }
  });

  test('can pause for too long; the client then considers its session expired before the server does', async () => {
    const zoo = await startedServer();
    const alice = await connectWithEphemeral(zoo, 'alice');
    zoo.machine.freeze(5 * TIMEOUT_MS);
    await zoo.simulation.runFor(3 * TIMEOUT_MS);
    expect([alice.state, exists(zoo, '/alice')]).toEqual(['Expired', true]);
    await zoo.simulation.runFor(3 * TIMEOUT_MS + TICK_MS);
    expect(exists(zoo, '/alice')).toBe(false);
  });
});

describe('a server that was down', () => {
  test('gives each session a full timeout, then expires those whose clients do not reconnect', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = await startedServer(seed);
      await connectWithEphemeral(zoo, 'alice');
      const bob = await connectWithEphemeral(zoo, 'bob');
      zoo.simulation.machine('alice').crash();
      zoo.crash();
      // Alice's session would have expired by now, but Bob's client is still retrying.
      await zoo.simulation.runFor(TIMEOUT_MS + 1000);
      await zoo.settle(zoo.restart());
      expect(exists(zoo, '/alice')).toBe(true);
      expectExpiryOnTime(await waitForDeletion(zoo, '/alice'));
      expect([exists(zoo, '/bob'), bob.state]).toEqual([true, 'SyncConnected']);
    }
  });

  test('never revives a session whose expiry a client has seen, whenever the power fails', async () => {
    let notifiedBeforeCrash = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const zoo = await startedServer(seed);
      await connectWithEphemeral(zoo, 'alice');
      const bob = await connected(zoo, 'bob');
      let isNotified = false;
      await zoo.settle(
        bob.exists('/alice', {
          watch: ({ type }) => {
            isNotified ||= type === 'NodeDeleted';
          },
        }),
      );
      zoo.simulation.network.isolate('alice');
      await zoo.simulation.runFor(TIMEOUT_MS - 100);
      // Crash at one of the first disk operations of the expiry, or shortly after it.
      let left = seed % 5;
      zoo.simulation.onEvent(({ kind }) => {
        if ((kind === 'write' || kind === 'sync') && left-- === 0) zoo.crash();
      });
      await zoo.simulation.runFor(TICK_MS + 110);
      if (zoo.machine.isRunning) zoo.crash();
      left = -1;
      const wasNotified = isNotified;
      await zoo.settle(zoo.restart());
      if (wasNotified) expect(exists(zoo, '/alice')).toBe(false);
      if (wasNotified) notifiedBeforeCrash++;
      await zoo.simulation.runFor(TIMEOUT_MS + TICK_MS + 100);
      expect(exists(zoo, '/alice')).toBe(false);
      expect(isNotified).toBe(true);
    }
    expect(notifiedBeforeCrash).toBeGreaterThan(5);
    expect(notifiedBeforeCrash).toBeLessThan(35);
  });
});

describe('session ids', () => {
  const RESTARTS = 6;

  /**
   * Sets the clock back by an hour before each restart.
   * @returns the ids of the sessions that were opened and closed
   */
  async function sessionsOverRestarts(snapCount: number): Promise<SessionId[]> {
    const zoo = new SimulatedServer({ seed: 5, config: { tickTimeMs: TICK_MS, snapCount } });
    await zoo.settle(zoo.start());
    const ids: SessionId[] = [];
    for (let run = 0; run < RESTARTS; run++) {
      const client = await connected(zoo, `client-${run}`);
      ids.push(client.sessionId);
      await zoo.settle(client.create(`/${run}`));
      await zoo.settle(client.close());
      await zoo.settle(zoo.stop());
      zoo.machine.jumpWallClock(-HOUR_MS);
      await zoo.settle(zoo.restart());
    }
    return ids;
  }

  test('are never reused, even if the sessions are closed and the clock goes back', async () => {
    for (const snapCount of [2, 1000]) {
      const ids = await sessionsOverRestarts(snapCount);
      expect(new Set(ids).size).toBe(RESTARTS);
      for (const [i, id] of ids.slice(1).entries()) expect(id).toBeGreaterThan(ids[i] as SessionId);
    }
    proves('SE-01');
  });

  test("do not continue from other servers' ids in data that came from an ensemble", async () => {
    const zoo = await startedServer();
    const foreign = sessionId((7n << 56n) | 5n);
    await zoo.settle(zoo.stop());
    const { disk } = zoo.machine.world;
    const log = new TxnLog(disk, '/data/version-2', { forceSync: true, preAllocSizeBytes: 1024 });
    const header = { clientId: foreign, cxid: 0, zxid: zxid(1n), time: 1, type: OpCode.createSession };
    log.append({ header, body: { type: OpCode.createSession, record: { timeOut: 60_000 } }, digest: null });
    log.commitNow();
    log.close();
    await zoo.settle(zoo.restart());
    const client = await connected(zoo, 'alice');
    expect(serverIdOf(client.sessionId)).toBe(1);
    proves('SE-02');
  });
});

test('ephemeral nodes of an unknown session are deleted at startup', async () => {
  const zoo = await startedServer();
  await zoo.settle(zoo.stop());
  const log = new TxnLog(zoo.machine.world.disk, '/data/version-2', { forceSync: true, preAllocSizeBytes: 1024 });
  const lost = sessionId((1n << 56n) | 5n);
  const record = { path: '/lost', data: null, acl: null, ephemeral: true, parentCVersion: 1 };
  const header = { clientId: lost, cxid: 1, zxid: zxid(1n), time: 1, type: OpCode.create };
  log.append({ header, body: { type: OpCode.create, record }, digest: null });
  log.commitNow();
  log.close();
  await zoo.settle(zoo.restart());
  await waitForDeletion(zoo, '/lost');
  zoo.crash();
  // No client requested the close, so its cxid is 0.
  const closing = zoo.dataFiles().flatMap(({ lines }) => lines.filter((line) => line.includes('closeSession')));
  expect(closing).toEqual([expect.stringMatching(/session 0x100000000000005 {2}cxid 0 {2}closeSession .*"\/lost"/)]);
  proves('SE-19', 'XID-6');
});

test('TTL nodes are not mistaken for ephemeral nodes when extendedTypesEnabled is not set', async () => {
  const zoo = await startedServer();
  await zoo.settle(zoo.stop());
  const log = new TxnLog(zoo.machine.world.disk, '/data/version-2', { forceSync: true, preAllocSizeBytes: 1024 });
  const record = { path: '/ttl', data: null, acl: null, parentCVersion: 1, ttl: 60_000 };
  const header = { clientId: sessionId(5n), cxid: 1, zxid: zxid(1n), time: 1, type: OpCode.createTTL };
  log.append({ header, body: { type: OpCode.createTTL, record }, digest: null });
  log.commitNow();
  log.close();
  await expect(zoo.settle(zoo.restart())).rejects.toThrow('/ttl is a TTL node: set extendedTypesEnabled=true');
});

test('no event is lost if the connection breaks while watches are being restored', async () => {
  const zoo = await startedServer();
  const { simulation, transcript } = zoo;
  const [alice, bob] = [await connected(zoo, 'alice'), await connected(zoo, 'bob')];
  // More than fit in one setWatches request.
  const paths = Array.from({ length: 1500 }, (_, i) => `/${'x'.repeat(100)}-${i}`);
  const events: string[] = [];
  await zoo.settle(Promise.all(paths.map((path) => bob.create(path))));
  const watch = ({ path }: { path: string | null }): unknown => path !== null && events.push(path);
  await zoo.settle(Promise.all(paths.map((path) => alice.exists(path, { watch }))));
  const breakConnection = async (): Promise<void> => {
    simulation.network.breakConnections('alice', 'server');
    await simulation.runUntil(() => alice.state === 'Disconnected');
  };
  await breakConnection();
  const last = paths.at(-1) as string;
  await zoo.settle(bob.setData(last, 'new'));
  const before = transcript.entries.length;
  const isAnswered = ({ text }: { text: string }): boolean => /^reply #\d+ setWatches/.test(text);
  await simulation.runUntil(() => transcript.entries.slice(before).some(isAnswered));
  await simulation.runFor(1.5);
  await breakConnection();
  await simulation.runUntil(() => events.length > 0);
  expect(events).toEqual([last]);
});

test("after reconnecting, a read waits for the client's earlier write that is still in flight", async () => {
  const zoo = await startedServer();
  const alice = await connected(zoo, 'alice');
  await zoo.settle(alice.create('/lock'));
  await zoo.settle(alice.getChildren('/lock'));
  zoo.machine.disk.faults.syncMs = [1000, 1000];
  const created = alice.create('/lock/guid-', '', { mode: CreateMode.ephemeralSequential });
  await Promise.all([expect(zoo.settle(created)).rejects.toThrow('ConnectionLoss'), breakSoon()]);
  expect(await zoo.settle(alice.getChildren('/lock'))).toMatchObject({ children: ['guid-0000000000'] });

  async function breakSoon(): Promise<void> {
    zoo.simulation.schedule(5, () => zoo.simulation.network.breakConnections('alice', 'server'));
  }
});
