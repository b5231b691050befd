/**
 * Kills a real server process repeatedly under load. Every acknowledged write must survive, and unacknowledged writes
 * must be applied atomically and in order, or not at all. Also tests graceful shutdown.
 */
import { readdirSync, rmSync, statSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { readTree } from '#tests/clients/tree-image.js';
import type { ServerProcess } from '#tests/harness/describe-server-processes.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { isExhaustive, testSeed } from '#tests/harness/test-seed.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { type ExitStatus, startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { PipelinedWriter, type WrittenNode } from '#tests/workloads/pipelined-writer.js';

/** The kills per data directory. */
const ROUNDS = isExhaustive ? 25 : 9;
const DIRECTORY_SEEDS = isExhaustive ? [1, 2, 3, 4] : [1];
const WRITERS = 4;
const DATA_BYTES = 1000;

let dataDir: string;
beforeEach(() => {
  dataDir = testDirectory();
});

/** A low snapCount means that a snapshot is often in progress. Autopurge runs at every startup. */
const CONFIG = { snapCount: '60', 'autopurge.purgeInterval': '1' };
const start = (): Promise<ZoowalkProcess> => startZoowalkProcess({ dataDir, config: CONFIG });

const filesOf = (matches: (name: string) => unknown): string[] =>
  readdirSync(join(dataDir, 'version-2')).filter(matches);

async function openWriters(port: number): Promise<PipelinedWriter[]> {
  using session = await openSession(port);
  const roots = Array.from({ length: WRITERS }, (_, i) => `/writer-${i}`);
  for (const root of roots) await createNode(session, root);
  return roots.map((root) => new PipelinedWriter(root, DATA_BYTES));
}

/** Checks the server's tree against the writers' records. Returns the number of writes applied but not acknowledged. */
async function verifyWrites(server: ServerProcess, writers: readonly PipelinedWriter[]): Promise<number> {
  using session = await openSession(server.port);
  const nodes = new Map<string, WrittenNode>();
  for (const [path, { data, stat }] of Object.entries(await readTree(session))) {
    nodes.set(path, { data: Buffer.from(data ?? '', 'base64').toString(), version: stat.version, mzxid: stat.mzxid });
  }
  await session.close();
  return writers.reduce((sum, writer) => sum + writer.reconcile(nodes), 0);
}

/** Runs the writers and signals the server at the specified moment. */
async function writeUntil(
  server: ZoowalkProcess,
  writers: readonly PipelinedWriter[],
  killPoint: KillPoint,
): Promise<{ acknowledged: number; exitStatus: ExitStatus }> {
  let acknowledged = 0;
  const onAcknowledged = (): void => {
    if (++acknowledged !== killPoint.acknowledged) return;
    const send = (): void => void server.kill(killPoint.signal);
    if (killPoint.file === null) send();
    else onFileCreated(killPoint.file, send);
  };
  await Promise.all(writers.map((writer) => writer.writeUntilClosed(server.port, onAcknowledged)));
  return { acknowledged, exitStatus: await server.exited };
}

interface KillPoint {
  readonly signal: NodeJS.Signals;
  /** Send the signal after this many acknowledged writes. */
  readonly acknowledged: number;
  /** If set, also wait until a file of this kind is created. */
  readonly file: 'log' | 'unfinished.snapshot' | null;
}

/** Calls `then` once, when a file of this kind appears. */
function onFileCreated(kind: string, then: () => void): void {
  const watcher = watch(join(dataDir, 'version-2'), (event, name) => {
    if (event !== 'rename' || !name?.startsWith(`${kind}.`)) return;
    watcher.close();
    then();
  });
}

const randomKillPoint = (random: SeededRandom, round: number): KillPoint => ({
  signal: 'SIGKILL',
  acknowledged: 20 + random.integer(150),
  file: (['unfinished.snapshot', 'log', null] as const)[round % 3] ?? null,
});

describe('a server that is killed', () => {
  test.each(DIRECTORY_SEEDS)(
    `${ROUNDS} times while writing logs and snapshots keeps all acknowledged writes (%i)`,
    async (seedOffset) => {
      const random = new SeededRandom(testSeed + seedOffset);
      const writers: PipelinedWriter[] = [];
      const logs = new Set<string>();
      const snapshots = new Set<string>();
      for (let round = 1; round <= ROUNDS; round++) {
        await using server = await start();
        if (round === 1) writers.push(...(await openWriters(server.port)));
        else await verifyWrites(server, writers);
        const killPoint = randomKillPoint(random, round);
        const { acknowledged, exitStatus } = await writeUntil(server, writers, killPoint);
        expect(acknowledged).toBeGreaterThanOrEqual(killPoint.acknowledged);
        expect(exitStatus).toEqual({ exitCode: null, signal: 'SIGKILL' });
        expect(server.logText()).not.toContain(' ERROR ');
        for (const name of filesOf(parseLogName)) logs.add(name);
        for (const name of filesOf(parseSnapshotName)) snapshots.add(name);
      }
      await using server = await start();
      await verifyWrites(server, writers);
      // More than one per startup, so logs were also rolled and snapshots taken under load.
      expect(logs.size).toBeGreaterThan(ROUNDS);
      expect(snapshots.size).toBeGreaterThan(ROUNDS);
      expect(filesOf(parseSnapshotName).length).toBeLessThan(snapshots.size / 2);
    },
  );
});

describeWithPeers([peers.apacheServer], 'the data directory of a killed server', () => {
  test("can be loaded by Apache's server", async () => {
    const random = new SeededRandom(testSeed);
    const writers: PipelinedWriter[] = [];
    for (let round = 1; round <= 3; round++) {
      await using server = await start();
      if (round === 1) writers.push(...(await openWriters(server.port)));
      else await verifyWrites(server, writers);
      await writeUntil(server, writers, randomKillPoint(random, round));
    }
    // A torn write would keep Apache's server from starting, so let ours truncate it first.
    await using ours = await start();
    await ours.kill('SIGTERM');
    await using apache = await startApacheServer({ dataDir });
    await verifyWrites(apache, writers);
  });
});

describe('graceful shutdown', () => {
  test.each(['SIGTERM', 'SIGINT'] as const)(
    'on %s under load exits with 0 and keeps all acknowledged writes',
    async (signal) => {
      await using server = await start();
      const writers = await openWriters(server.port);
      const { acknowledged, exitStatus } = await writeUntil(server, writers, { signal, acknowledged: 300, file: null });
      expect(acknowledged).toBeGreaterThanOrEqual(300);
      expect(exitStatus).toEqual({ exitCode: 0, signal: null });
      expect(server.logText()).not.toContain(' ERROR ');
      await using restarted = await start();
      await verifyWrites(restarted, writers);
    },
  );
});

describe('a second server', () => {
  test('with the same port and data directory prints a one-line error and touches no files', async () => {
    await using first = await start();
    using session = await openSession(first.port);
    await createNode(session, '/before');
    // Recovery would remove these files, although the first server may be about to write them.
    for (const name of ['log.fff', 'unfinished.snapshot.fff']) writeFileSync(join(dataDir, 'version-2', name), '');
    const filesAndSizes = () =>
      filesOf(() => true).map((name) => [name, statSync(join(dataDir, 'version-2', name)).size]);
    const before = filesAndSizes();
    await expect(startZoowalkProcess({ dataDir, port: first.port })).rejects.toThrow(
      new Error(
        'the server did not start: the process exited with 3\n' +
          `${dataDir} is in use by another server; stop that server or choose a different dataDir\n`,
      ),
    );
    expect(filesAndSizes()).toEqual(before);
    await createNode(session, '/after');
    await first.kill();
    rmSync(join(dataDir, 'version-2', 'log.fff'));
    await using restarted = await start();
    using reader = await openSession(restarted.port);
    const { children } = await reader.ok('getChildren', { path: '/', watch: false });
    expect(children?.sort()).toEqual(['after', 'before', 'zookeeper']);
  });
});
