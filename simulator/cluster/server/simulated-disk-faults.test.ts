/** Tests disk failures: the server stops before it acknowledges anything more, and loses no acknowledged write. */
import { describe, expect, test, vi } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { TxnLog } from '#32-storage/txn-log.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

const DATA_DIR = `/data/${VERSION_DIR}`;

/** A server with one client and a few nodes. */
async function serverWithData(seed: number, config = {}): Promise<{ zoo: SimulatedServer; alice: ZooKeeper }> {
  const zoo = new SimulatedServer({ seed, config: { preAllocSizeBytes: 4096, ...config } });
  await zoo.settle(zoo.start());
  const alice = await zoo.settle(zoo.connect('alice'));
  for (let i = 0; i < 10; i++) await zoo.settle(alice.create(`/${i}`, `data ${i}`));
  return { zoo, alice };
}

/**
 * Pipelines creates until the server fails.
 * @returns the paths of the acknowledged creates
 */
async function writeUntilFailure(zoo: SimulatedServer, alice: ZooKeeper): Promise<string[]> {
  const acknowledged: string[] = [];
  for (let i = 0; zoo.failure === null; i++) {
    expect(i).toBeLessThan(1000);
    const path = `/late${i}`;
    alice.create(path, 'x'.repeat(200)).then(
      () => acknowledged.push(path),
      () => {},
    );
    await zoo.simulation.runFor(1);
  }
  return acknowledged;
}

/** The successful write replies that the server sent after `timeMs`. */
function writeRepliesAfter(zoo: SimulatedServer, timeMs: number): string[] {
  const writeReplyPattern = /^reply #\d+ (create|setData|delete|multi) ok/;
  return zoo.transcript.entries
    .filter(({ atMs, text }) => atMs > timeMs && writeReplyPattern.test(text))
    .map(({ text }) => text);
}

const lastFaultMs = (zoo: SimulatedServer): number =>
  zoo.transcript.entries.findLast(({ kind }) => kind === 'disk-fault')?.atMs ?? Number.NaN;

describe('a full disk', () => {
  test('stops the server before any further acknowledgment, and nothing is lost once space is freed', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { zoo, alice } = await serverWithData(seed);
      zoo.machine.disk.faults.limitBytes = zoo.machine.disk.usedBytes + 3000;
      const acknowledged = await writeUntilFailure(zoo, alice);
      expect(zoo.failure).toMatchObject({ code: 'ENOSPC' });
      expect(acknowledged.length).toBeGreaterThan(3);
      await zoo.simulation.runFor(100);
      expect(writeRepliesAfter(zoo, lastFaultMs(zoo))).toEqual([]);

      zoo.machine.disk.faults.limitBytes = Number.POSITIVE_INFINITY;
      await zoo.settle(zoo.restart());
      const paths = new Set(zoo.nodes().map(({ path }) => path));
      for (const path of [...acknowledged, '/0', '/9']) expect(paths).toContain(path);
    }
  });

  test('prevents startup with an ENOSPC error', async () => {
    const { zoo } = await serverWithData(1);
    zoo.crash();
    zoo.machine.disk.faults.limitBytes = zoo.machine.disk.usedBytes + 100;
    await expect(zoo.settle(zoo.restart())).rejects.toThrow('no space left on device (ENOSPC)');
    zoo.machine.disk.faults.limitBytes = Number.POSITIVE_INFINITY;
    await zoo.settle(zoo.restart());
    expect(zoo.nodes()).toHaveLength(4 + 10);
  });

  test('does not accumulate unfinished snapshots', async () => {
    const { zoo } = await serverWithData(1);
    zoo.kill();
    const { disk } = zoo.machine;
    disk.faults.limitBytes = disk.usedBytes + 100;
    for (let i = 0; i < 3; i++) await expect(zoo.settle(zoo.restart())).rejects.toThrow(/ENOSPC/);
    expect(disk.namespace.list(DATA_DIR).filter((name) => name.startsWith('unfinished'))).toEqual([]);
    // Unfinished snapshots left by a crash are removed too.
    disk.faults.limitBytes = Number.POSITIVE_INFINITY;
    const starting = zoo.restart();
    const stop = zoo.simulation.onEvent((event) => {
      if (event.kind === 'write' && event.path.includes('unfinished')) zoo.kill();
    });
    await expect(zoo.settle(starting)).rejects.toThrow('went down');
    expect(disk.namespace.list(DATA_DIR).filter((name) => name.startsWith('unfinished'))).toHaveLength(1);
    stop();
    // This one has a different zxid, so the next snapshot would not overwrite it.
    zoo.machine.restart().disk.open(`${DATA_DIR}/unfinished.snapshot.777`, 'create').close();
    await zoo.settle(zoo.start());
    expect(disk.namespace.list(DATA_DIR).filter((name) => name.startsWith('unfinished'))).toEqual([]);
  });
});

describe('a disk that fails', () => {
  test('again while closing a file: the first error is reported', async () => {
    const { zoo, alice } = await serverWithData(1);
    vi.spyOn(TxnLog.prototype, 'close').mockImplementation(() => {
      throw new Error('close failed too');
    });
    zoo.machine.disk.faults.limitBytes = zoo.machine.disk.usedBytes + 3000;
    await writeUntilFailure(zoo, alice);
    vi.restoreAllMocks();
    expect(zoo.failure).toMatchObject({ code: 'ENOSPC' });
  });

  test.each([
    ['write', 'failWrites'],
    ['fsync', 'failSyncs'],
  ] as const)('on a log %s stops the server before any further acknowledgment', async (_operation, fault) => {
    for (let seed = 1; seed <= 10; seed++) {
      const { zoo, alice } = await serverWithData(seed);
      zoo.machine.disk.faults[fault] = 1;
      await writeUntilFailure(zoo, alice);
      await zoo.simulation.runFor(100);
      expect(zoo.failure).toMatchObject({ code: 'EIO' });
      expect(writeRepliesAfter(zoo, lastFaultMs(zoo))).toEqual([]);
    }
  });

  test('on a directory fsync during the first start does not endanger later writes', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      for (let failAt = 1; failAt <= 4; failAt++) {
        const zoo = new SimulatedServer({ seed, config: { dataDir: '/srv/zookeeper/data' } });
        let createdDirectories = 0;
        zoo.simulation.onEvent((event) => {
          if (event.kind === 'make-directory') createdDirectories++;
          if (event.kind === 'make-directory' && createdDirectories === failAt)
            zoo.machine.disk.faults.failDirectorySyncs = 1;
        });
        await expect(zoo.settle(zoo.start())).rejects.toThrow(/cannot sync directory/);
        // A new process on the same machine sees the first one's directories, but they may not be durable.
        await zoo.settle(zoo.restart());
        const alice = await zoo.settle(zoo.connect('alice'));
        await zoo.settle(alice.create('/a'));
        zoo.crash();
        await zoo.settle(zoo.restart());
        expect(zoo.nodes().map(({ path }) => path)).toContain('/a');
      }
    }
  });

  test('during a snapshot does not stop the server, because the log has every transaction', async () => {
    const { zoo, alice } = await serverWithData(1, { snapCount: 6 });
    const { faults } = zoo.machine.disk;
    // Write the snapshot instantly, so that no log write slips in and takes the injected failure.
    Object.assign(faults, { writeMs: [0, 0] });
    let snapshots = 0;
    const stop = zoo.simulation.onEvent((event) => {
      if (event.kind !== 'create' || !event.path.includes('unfinished')) return;
      faults.failWrites = 1;
      snapshots++;
    });
    for (let i = 0; i < 60; i++) await zoo.settle(alice.setData('/0', `${i}`.padEnd(100)));
    stop();
    expect(snapshots).toBeGreaterThan(3);
    const failed = zoo.transcript.entries.filter(({ text }) =>
      text.startsWith('log error: snapshot failed; no data is lost'),
    );
    expect([failed.length, zoo.failure]).toEqual([snapshots, null]);
    zoo.crash();
    await zoo.settle(zoo.restart());
    expect(zoo.nodes().find(({ path }) => path === '/0')).toMatchObject({ stat: { version: 60 } });
  });
});

test("a slow disk delays writes, but not other clients' reads", async () => {
  const { zoo, alice } = await serverWithData(1);
  const bob = await zoo.settle(zoo.connect('bob'));
  Object.assign(zoo.machine.disk.faults, { syncMs: [500, 500] });
  const startMs = zoo.simulation.nowMs;
  let isWritten = false;
  const written = alice.setData('/1', 'new').then(() => {
    isWritten = true;
  });
  await zoo.simulation.runFor(10);
  for (let i = 0; i < 20; i++) {
    const { data } = await zoo.settle(bob.getData('/1'));
    expect([isWritten, String(data)]).toEqual([false, 'data 1']);
  }
  expect(zoo.simulation.nowMs - startMs).toBeLessThan(500);
  await zoo.settle(written);
  expect(zoo.simulation.nowMs - startMs).toBeGreaterThan(500);
  expect(String((await zoo.settle(bob.getData('/1'))).data)).toBe('new');
});

test('an idle client keeps its session and its ephemeral node through a disk stall that outlasts its timeout', async () => {
  const { zoo, alice } = await serverWithData(1);
  const bob = await zoo.settle(zoo.connect('bob', { sessionTimeoutMs: 12_000 }));
  await zoo.settle(bob.create('/lock', '', { mode: CreateMode.ephemeral }));
  zoo.machine.stallDisk(30_000);
  alice.setData('/1', 'new').catch(() => {});
  await zoo.simulation.runFor(60_000);
  expect(await zoo.settle(bob.exists('/lock'))).not.toBeNull();
});

test('a server that is stopped while it creates a log file leaves that file with a header', async () => {
  const { zoo, alice } = await serverWithData(1, { txnLogSizeLimitBytes: 1 });
  const logs = (): string[] => zoo.machine.world.disk.list(DATA_DIR).filter((name) => name.startsWith('log.'));
  const before = logs();
  zoo.machine.stallDisk(1000);
  alice.setData('/1', 'new').catch(() => {});
  await zoo.simulation.runFor(100);
  await zoo.settle(zoo.stop());
  const created = logs().filter((name) => !before.includes(name));
  const magics = created.map((name) => zoo.machine.world.disk.readFile(`${DATA_DIR}/${name}`).toString('ascii', 0, 4));
  expect(magics).toEqual(['ZKLG']);
});
