/**
 * Tests that data directories are interchangeable with Apache ZooKeeper's: after a clean stop or a kill, the other
 * implementation loads the same state and continues writing.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sessionPassword } from '#09-session-creation/session-handshake.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { recover } from '#32-storage/recovery.js';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, exists } from '#tests/clients/requests.js';
import { readTree } from '#tests/clients/tree-image.js';
import type { ServerProcess } from '#tests/harness/describe-server-processes.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { ifExhaustive } from '#tests/harness/test-seed.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import {
  dataFilesOf,
  NO_SNAPSHOTS,
  readVisibleState,
  type ServerName,
  SNAP_COUNT,
  startOnDataDir,
  waitForSnapshot,
} from '#tests/processes/server-on-data-dir.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { writeAllTxnTypes } from '#tests/workloads/all-txn-types.js';

/**
 * Runs recovery, which truncates a torn tail, and checks the digest of each transaction after the last snapshot.
 * @returns the number of digests compared
 */
function expectDigestsToMatch(dataDir: string, harmless = /truncating a torn write/): number {
  const warnings: string[] = [];
  const log = { info() {}, warn: (message: string) => void warnings.push(message), error() {} };
  const dir = join(dataDir, 'version-2');
  const { digestsCompared, digestMismatches } = recover(new RealDisk(), log, {
    snapshotDirectory: dir,
    logDirectory: dir,
    extendedTypes: true,
    digest: true,
    maxElementBytes: 2_097_150,
    trustEmptySnapshot: false,
  });
  expect(warnings.filter((message) => !harmless.test(message))).toEqual([]);
  expect(digestMismatches).toBe(0);
  return digestsCompared;
}

describeWithPeers([peers.apacheServer], 'a data directory', () => {
  test.each<[writer: ServerName, other: ServerName, signal: NodeJS.Signals]>([
    ['zoowalk', 'apache', 'SIGKILL'],
    ...ifExhaustive<[ServerName, ServerName, NodeJS.Signals]>(
      ['zoowalk', 'apache', 'SIGTERM'],
      ['apache', 'zoowalk', 'SIGKILL'],
    ),
  ])(
    'written by %s passes to %s, back, and over again, with each server stopped by %s',
    async (writer, other, signal) => {
      const first = await startOnDataDir(writer, null, SNAP_COUNT);
      const { dataDir } = first;
      onTestFinished(() => first[Symbol.asyncDispose]());
      const openSessions: RawSession[] = [];
      onTestFinished(() => {
        for (const openedSession of openSessions) openedSession[Symbol.dispose]();
      });
      using root = await openSession(first.port);
      await createNode(root, '/queue');

      let server = first;
      let digests = 0;
      for (const [round, next] of ([other, writer, other] as const).entries()) {
        openSessions.push(await writeAllTxnTypes(server.port, `/round-${round}`, 150));
        using session = await openSession(server.port);
        expect(await sequential(session)).toBe(`/queue/n-000000000${round}`);
        const before = await readVisibleState(server.port);
        await waitForSnapshot(server);
        await server.kill(signal);
        digests += expectDigestsToMatch(dataDir);

        server = await startOnDataDir(next, dataDir, SNAP_COUNT);
        const { port, [Symbol.asyncDispose]: dispose } = server;
        onTestFinished(() => dispose());
        const after = await readVisibleState(port);
        if (next === 'apache') expect(await sendFourLetterWord(port, 'mntr')).toMatch(/digest_mismatches_count\s+0$/m);
        if (next === 'zoowalk') expect(server.logText()).not.toContain(' ERROR ');
        expect(after.tree).toEqual(before.tree);
        expect(after.zxids[0]).toBe(before.zxids[1]);
        expect(Object.keys(after.tree).length).toBeGreaterThan(140 * (round + 1));
      }
      expect(dataFilesOf(dataDir, parseLogName).length).toBeGreaterThan(6);
      expect(dataFilesOf(dataDir, parseSnapshotName).length).toBeGreaterThan(5);
      // The count varies, because Apache's server rolls its log after a random number of transactions.
      expect(digests).toBeGreaterThan(0);
      proves('TL-01', 'SN-01', 'SN-11', 'AC-2', 'SE-20', 'DG-1', 'DG-2', 'DG-3', 'DG-4', 'DG-7');
    },
  );

  const sequential = (session: RawSession) =>
    createNode(session, '/queue/n-', { flags: CreateMode.persistentSequential });

  test.each<[from: ServerName, to: ServerName]>([
    ['zoowalk', 'apache'],
    ['apache', 'zoowalk'],
  ])("preserves open sessions from %s to %s, under Apache's passwords", async (from, to) => {
    await using first = await startOnDataDir(from, null, SNAP_COUNT);
    using before = await openSession(first.port, { timeoutMs: 40_000 });
    await createNode(before, '/mine', { flags: CreateMode.ephemeral });
    using idle = await openSession(first.port, { timeoutMs: 40_000 });
    await first.kill('SIGKILL');

    await using second = await startOnDataDir(to, first.dataDir, SNAP_COUNT);
    if (from === 'zoowalk') {
      const withSecret = openSession(second.port, { sessionId: before.id, password: before.password });
      await expect(withSecret).rejects.toThrow('the session has expired');
    }
    using after = await openSession(second.port, { sessionId: before.id, password: sessionPassword(before.id) });
    expect(after.id).toBe(before.id);
    expect((await exists(after, '/mine'))?.ephemeralOwner).toBe(before.id);
    using idleAgain = await openSession(second.port, { sessionId: idle.id, password: sessionPassword(idle.id) });
    expect(idleAgain.id).toBe(idle.id);
    await after.close();
    expect(await exists(idleAgain, '/mine')).toBeNull();
    const refused = openSession(second.port, { sessionId: before.id, password: after.password });
    await expect(refused).rejects.toThrow('the session has expired');
    proves('SE-06', 'SE-20');
  });
});

/** The server is killed after this many complete workloads, while others are in flight. */
const COMPLETED_WORKLOADS = 4;

/**
 * Kills the server while three clients are writing.
 * @returns the roots of the subtrees whose writes were all acknowledged
 */
async function killUnderLoad(server: ServerProcess): Promise<string[]> {
  const completedRoots: string[] = [];
  let onEnough = (): void => {};
  const enough = new Promise<void>((resolve) => {
    onEnough = resolve;
  });
  const writers = ['w1', 'w2', 'w3'].map(async (name) => {
    for (let round = 0; ; round++) {
      const root = `/${name}-${round}`;
      (await writeAllTxnTypes(server.port, root, 40))[Symbol.dispose]();
      completedRoots.push(root);
      if (completedRoots.length === COMPLETED_WORKLOADS) onEnough();
    }
  });
  await Promise.race([enough, ...writers]);
  await server.kill('SIGKILL');
  await Promise.allSettled(writers);
  return completedRoots;
}

describeWithPeers([peers.apacheServer], 'a server that is killed under load', () => {
  // Apache's server writes a snapshot under its final name, and creates a log file before writing to it.
  const harmless = /truncating a torn write|skipping an unusable snapshot|removing this empty log/;

  test.each<[writer: ServerName, other: ServerName]>([
    ['apache', 'zoowalk'],
    ['zoowalk', 'apache'],
  ])(
    '%s leaves a fuzzy snapshot and log from which %s recovers the same tree as a full replay',
    async (writer, other) => {
      await using killed = await startOnDataDir(writer, null, SNAP_COUNT);
      const { dataDir } = killed;
      const completedRoots = await killUnderLoad(killed);
      expectDigestsToMatch(dataDir, harmless);
      const history = testDirectory();
      copyTree(dataDir, history);
      const snapshots = dataFilesOf(history, parseSnapshotName).filter((path) => !path.endsWith('snapshot.0'));
      expect(snapshots.length).toBeGreaterThan(3);
      for (const path of snapshots) rmSync(path);

      await using reader = await startOnDataDir(other, dataDir, NO_SNAPSHOTS);
      const recovered = await readVisibleState(reader.port);
      await reader.kill();
      await using replayed = await startOnDataDir(writer, history, NO_SNAPSHOTS);
      expect(await readVisibleState(replayed.port)).toEqual(recovered);
      const counts = completedRoots.map(
        (root) => Object.keys(recovered.tree).filter((path) => path.startsWith(`${root}/`)).length,
      );
      expect(new Set(counts)).toEqual(new Set([counts[0]]));
      expect(counts[0]).toBeGreaterThan(50);
    },
  );
});

describeWithPeers([peers.apacheServer], 'a compressed snapshot', () => {
  test.each<[writer: ServerName, method: string, reader: ServerName]>([
    ['zoowalk', 'gz', 'apache'],
    ['zoowalk', 'snappy', 'apache'],
    ['apache', 'gz', 'zoowalk'],
    ['apache', 'snappy', 'zoowalk'],
  ])('written by %s (%s) can be loaded by %s as the only snapshot', async (writer, method, reader) => {
    await using first = await startOnDataDir(writer, null, NO_SNAPSHOTS);
    (await writeAllTxnTypes(first.port, '/packed', 100))[Symbol.dispose]();
    await first.kill('SIGTERM');
    // A server takes a snapshot at startup.
    await using second = await startOnDataDir(writer, first.dataDir, NO_SNAPSHOTS, {
      'snapshot.compression.method': method,
    });
    const before = await readVisibleState(second.port);
    await second.kill('SIGTERM');
    const isCompressed = (name: string) => name.endsWith(`.${method}`);
    expect(dataFilesOf(first.dataDir, isCompressed)).toHaveLength(1);
    for (const path of dataFilesOf(first.dataDir, (name) => parseSnapshotName(name) && !isCompressed(name)))
      rmSync(path);
    await using third = await startOnDataDir(reader, first.dataDir, NO_SNAPSHOTS);
    expect((await readVisibleState(third.port)).tree).toEqual(before.tree);
    proves('SN-01', 'SN-07');
  });
});

describeWithPeers([peers.apacheServer], "Apache's server starts from the log of a Zoowalk server", () => {
  /** With 1000 such names, the list of ephemeral paths exceeds the maximum transaction size. */
  const LONG_NAME = 'n'.repeat(1000);

  test.each([
    ['with closeSessionTxn disabled', { 'closeSessionTxn.enabled': 'false' }, 3],
    ['that closed a session with too many ephemeral nodes for one transaction', {}, 1000],
  ])('%s', async (_, config, count) => {
    await using ours = await startZoowalkProcess({ config });
    using other = await openSession(ours.port);
    using session = await openSession(ours.port);
    const flags = CreateMode.ephemeral;
    await Promise.all(Array.from({ length: count }, (_, i) => createNode(session, `/${i}-${LONG_NAME}`, { flags })));
    await session.close();
    await createNode(other, '/after');
    await ours.kill('SIGKILL');

    await using apache = await startApacheServer({ dataDir: ours.dataDir });
    using reader = await openSession(apache.port);
    expect(Object.keys(await readTree(reader)).sort()).toEqual([
      '/',
      '/after',
      '/zookeeper',
      '/zookeeper/config',
      '/zookeeper/quota',
    ]);
  });
});
