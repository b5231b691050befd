/**
 * The server as a process that is killed in the middle of its work, again and again on the same data: what it has
 * acknowledged is there, and of what it has not, each write whole or not at all, and none out of its turn. And as a
 * process that is told to stop.
 */
import { mkdtempSync, readdirSync, rmSync, statSync, watch, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { openSession } from '#testing/clients/raw-session.node.js';
import { createNode } from '#testing/clients/requests.js';
import { readTree } from '#testing/clients/tree-image.js';
import type { ServerProcess } from '#testing/harness/describe-server-processes.js';
import { describeWithPeers } from '#testing/harness/describe-servers.js';
import { testSeed } from '#testing/harness/test-seed.node.js';
import { startApacheServer } from '#testing/peers/apache-server.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { type ExitStatus, startZoowalkProcess, type ZoowalkProcess } from '#testing/processes/zoowalk-process.node.js';
import { PipelinedWriter, type WrittenNode } from '#testing/workloads/pipelined-writer.js';

/** A hundred kills, on four folders. */
const ROUNDS = 25;
const FOLDERS = [1, 2, 3, 4];
const WRITERS = 4;
const DATA_BYTES = 1000;

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'zoowalk-kill-'));
});
afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

/** So few transactions to a snapshot that one is often under way; and each start begins with a purge. */
const CONFIG = { snapCount: '60', 'autopurge.purgeInterval': '1' };
const start = (): Promise<ZoowalkProcess> => startZoowalkProcess({ dataDir, config: CONFIG });

const filesOf = (isOne: (name: string) => unknown): string[] => readdirSync(join(dataDir, 'version-2')).filter(isOne);

async function openWriters(port: number): Promise<PipelinedWriter[]> {
  using session = await openSession(port);
  const roots = Array.from({ length: WRITERS }, (_, i) => `/writer-${i}`);
  for (const root of roots) await createNode(session, root);
  return roots.map((root) => new PipelinedWriter(root, DATA_BYTES));
}

/** @returns how many writes were done without having been acknowledged */
async function settle(server: ServerProcess, writers: readonly PipelinedWriter[]): Promise<number> {
  using session = await openSession(server.port);
  const found = new Map<string, WrittenNode>();
  for (const [path, { data, stat }] of Object.entries(await readTree(session))) {
    found.set(path, { data: Buffer.from(data ?? '', 'base64').toString(), version: stat.version, mzxid: stat.mzxid });
  }
  await session.close();
  return writers.reduce((sum, writer) => sum + writer.reconcile(found), 0);
}

/** Lets the writers write, and ends the server by a signal that is sent in the midst of it. */
async function writeUntil(
  server: ZoowalkProcess,
  writers: readonly PipelinedWriter[],
  moment: Moment,
): Promise<{ acknowledged: number; ending: ExitStatus }> {
  let acknowledged = 0;
  const onAcknowledged = (): void => {
    if (++acknowledged !== moment.acknowledged) return;
    const send = (): void => void server.kill(moment.signal);
    if (moment.file === null) send();
    else whenThereIs(moment.file, send);
  };
  await Promise.all(writers.map((writer) => writer.writeUntilClosed(server.port, onAcknowledged)));
  return { acknowledged, ending: await server.exited };
}

interface Moment {
  readonly signal: NodeJS.Signals;
  /** After so many writes … */
  readonly acknowledged: number;
  /** … or, after them, when a file of that kind is begun. */
  readonly file: 'log' | 'unfinished.snapshot' | null;
}

/** Calls it once, when a file of that kind appears. */
function whenThereIs(kind: string, then: () => void): void {
  const watcher = watch(join(dataDir, 'version-2'), (event, name) => {
    if (event !== 'rename' || !name?.startsWith(`${kind}.`)) return;
    watcher.close();
    then();
  });
}

const drawMoment = (random: SeededRandom, round: number): Moment => ({
  signal: 'SIGKILL',
  acknowledged: 20 + random.integer(150),
  file: (['unfinished.snapshot', 'log', null] as const)[round % 3] ?? null,
});

describe('a server that is killed', () => {
  test.each(FOLDERS)(
    `${ROUNDS} times, while it writes logs and snapshots, keeps what it acknowledged (%i)`,
    async (folder) => {
      const random = new SeededRandom(testSeed + folder);
      const writers: PipelinedWriter[] = [];
      const logs = new Set<string>();
      const snapshots = new Set<string>();
      for (let round = 1; round <= ROUNDS; round++) {
        await using server = await start();
        if (round === 1) writers.push(...(await openWriters(server.port)));
        else await settle(server, writers);
        const moment = drawMoment(random, round);
        const { acknowledged, ending } = await writeUntil(server, writers, moment);
        expect(acknowledged).toBeGreaterThanOrEqual(moment.acknowledged);
        expect(ending).toEqual({ exitCode: null, signal: 'SIGKILL' });
        expect(server.logText()).not.toContain(' ERROR ');
        for (const name of filesOf(parseLogName)) logs.add(name);
        for (const name of filesOf(parseSnapshotName)) snapshots.add(name);
      }
      await using server = await start();
      await settle(server, writers);
      // More than one for each start.
      expect(logs.size).toBeGreaterThan(ROUNDS);
      expect(snapshots.size).toBeGreaterThan(ROUNDS);
      expect(filesOf(parseSnapshotName).length).toBeLessThan(snapshots.size / 2);
    },
  );
});

describeWithPeers([peers.apacheServer], 'what is left of killed servers', () => {
  test("is read by Apache's server", async () => {
    const random = new SeededRandom(testSeed);
    const writers: PipelinedWriter[] = [];
    for (let round = 1; round <= 3; round++) {
      await using server = await start();
      if (round === 1) writers.push(...(await openWriters(server.port)));
      else await settle(server, writers);
      await writeUntil(server, writers, drawMoment(random, round));
    }
    // A write that was cut short keeps Apache's server from starting; ours cuts it off.
    await using ours = await start();
    await ours.kill('SIGTERM');
    await using apaches = await startApacheServer({ dataDir });
    await settle(apaches, writers);
  });
});

describe('a server that is told to stop', () => {
  test.each(['SIGTERM', 'SIGINT'] as const)(
    'by %s while it works ends with 0, and keeps what it acknowledged',
    async (signal) => {
      await using server = await start();
      const writers = await openWriters(server.port);
      const { acknowledged, ending } = await writeUntil(server, writers, { signal, acknowledged: 300, file: null });
      expect(acknowledged).toBeGreaterThanOrEqual(300);
      expect(ending).toEqual({ exitCode: 0, signal: null });
      expect(server.logText()).not.toContain(' ERROR ');
      await using again = await start();
      await settle(again, writers);
    },
  );
});

describe('a second server', () => {
  test('on the port and the data of one that runs says so in a line, and leaves the data alone', async () => {
    await using first = await start();
    using session = await openSession(first.port);
    await createNode(session, '/before');
    // What a start removes, and the first server may be about to write.
    for (const name of ['log.fff', 'unfinished.snapshot.fff']) writeFileSync(join(dataDir, 'version-2', name), '');
    const filesAndSizes = () =>
      filesOf(() => true).map((name) => [name, statSync(join(dataDir, 'version-2', name)).size]);
    const before = filesAndSizes();
    await expect(startZoowalkProcess({ dataDir, port: first.port })).rejects.toThrow(
      new Error(
        'the server did not start: it ended with 3\n' +
          `${dataDir} is in use by another server, process ${first.pid} on ${hostname()}; stop that one, or choose another dataDir\n`,
      ),
    );
    expect(filesAndSizes()).toEqual(before);
    await createNode(session, '/after');
    await first.kill();
    await using again = await start();
    using reader = await openSession(again.port);
    const { children } = await reader.ok('getChildren', { path: '/', watch: false });
    expect(children?.sort()).toEqual(['after', 'before', 'zookeeper']);
  });
});
