/** Tests the data directory lock, and that a locked directory can still be copied. */

import { existsSync, mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type StartServerOptions, startServer } from '#commands/server/start-server.node.js';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { diskPath } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

let dir: string;
beforeEach(() => {
  dir = testDirectory();
});

const start = (options: StartServerOptions) => startServer({ quiet: true, ...options });
const inUse = (path: string): string =>
  `${path} is in use by another server; stop that server or choose a different dataDir`;

describe('a second server', () => {
  test('is rejected, even with a very long path', async () => {
    const dataDir = diskPath(dir, 'x'.repeat(200));
    {
      await using _ = await start({ dataDir });
      await expect(start({ dataDir })).rejects.toThrow(inUse(dataDir));
    }
    await using restarted = await start({ dataDir });
    expect(restarted.dataDir).toBe(dataDir);
  });

  test('is rejected if it shares only the log directory or uses a symlink', async () => {
    const dataLogDir = diskPath(dir, 'logs');
    await using _ = await start({ dataDir: diskPath(dir, 'one'), config: { dataLogDir } });
    const sameLogs = start({ dataDir: diskPath(dir, 'two'), config: { dataLogDir } });
    await expect(sameLogs).rejects.toThrow(inUse(dataLogDir));
    expect(existsSync(diskPath(dir, 'two'))).toBe(false);
    symlinkSync(diskPath(dir, 'one'), diskPath(dir, 'link'), 'junction');
    await expect(start({ dataDir: diskPath(dir, 'link') })).rejects.toThrow(inUse(diskPath(dir, 'link')));
  });

  test('one server may use two paths to the same directory', async () => {
    symlinkSync(dir, diskPath(dir, 'link'), 'junction');
    await using server = await start({ dataDir: dir, config: { dataLogDir: diskPath(dir, 'link') } });
    expect(server.dataDir).toBe(dir);
  });

  test.each(['a new directory', "a killed server's directory"])(
    'exactly one of five servers started concurrently on %s runs',
    async (kind) => {
      const dataDir = diskPath(dir, 'data');
      if (kind !== 'a new directory') await (await startZoowalkProcess({ dataDir })).kill('SIGKILL');
      const starts = await Promise.allSettled(Array.from({ length: 5 }, () => startZoowalkProcess({ dataDir })));
      const running = starts.filter((one) => one.status === 'fulfilled').map(({ value }) => value);
      try {
        expect(running).toHaveLength(1);
        const refused = `the server did not start: the process exited with 3\n${inUse(dataDir)}\n`;
        const messages = starts.flatMap((one) => (one.status === 'rejected' ? [(one.reason as Error).message] : []));
        expect(messages).toEqual([refused, refused, refused, refused]);
      } finally {
        for (const server of running) await server[Symbol.asyncDispose]();
      }
    },
  );
});

test('a server starts with a warning if locking is unavailable', async () => {
  vi.doMock('#commands/server/directory-lock.node.js', () => ({
    lockDirectory: () => Promise.reject(new Error('no such program')),
  }));
  vi.resetModules();
  const { startWithDataDirLock } = await import('#commands/server/data-dir-lock.node.js');
  vi.doUnmock('#commands/server/directory-lock.node.js');
  const warn = vi.fn();
  const address = { host: '127.0.0.1', port: 1 };
  const server = { start: () => Promise.resolve(address), stop: () => Promise.resolve() };
  const dirs = { dataDir: dir, dataLogDir: dir, autocreateDataDir: true };
  const started = await startWithDataDirLock(server, realWorld({ log: { info() {}, warn, error() {} } }), dirs);
  expect(started.address).toBe(address);
  expect(warn.mock.calls).toEqual([
    [
      `cannot lock ${dir} (no such program); continuing without a lock, so make sure that no other server uses this directory`,
    ],
  ]);
  started.unlock();
  expect(readdirSync(dir)).toEqual([]);
});

describe('a data directory', () => {
  test('keeps its empty log directory, and is refused while that is not mounted', async () => {
    const dataLogDir = diskPath(dir, 'logs');
    const options = { dataDir: diskPath(dir, 'data'), config: { dataLogDir } };
    await (await start(options)).close();
    renameSync(dataLogDir, diskPath(dir, 'unmounted'));
    await expect(start(options)).rejects.toThrow('Mount the disk of dataLogDir');
    expect(existsSync(dataLogDir)).toBe(false);
    renameSync(diskPath(dir, 'unmounted'), dataLogDir);
    await (await start(options)).close();
  });

  test('has only regular files and can be copied while the server runs and after a kill', async () => {
    const dataDir = diskPath(dir, 'data');
    await using server = await startZoowalkProcess({ dataDir });
    const client = await connect(`127.0.0.1:${server.port}`);
    await client.create('/copied');
    await client.close();
    for (const name of ['running', 'killed']) {
      const entries = readdirSync(dataDir, { withFileTypes: true, recursive: true });
      expect(entries.filter((entry) => !entry.isFile() && !entry.isDirectory())).toEqual([]);
      copyTree(dataDir, diskPath(dir, name));
      await using copy = await start({ dataDir: diskPath(dir, name) });
      const reader = await connect(copy.connectString);
      expect(await reader.exists('/copied')).not.toBeNull();
      await reader.close();
      if (name === 'running') await server.kill('SIGKILL');
    }
  });

  test('holds no file for the lock, even after an earlier version was killed', async () => {
    mkdirSync(diskPath(dir, 'version-2'));
    writeFileSync(diskPath(dir, 'version-2', 'in-use-by'), '');
    writeFileSync(diskPath(dir, 'zoowalk.sock'), '');
    await using _ = await start({ dataDir: dir });
    expect(readdirSync(dir).sort()).toEqual(['session-secret', 'version-2']);
    expect(readdirSync(diskPath(dir, 'version-2'))).toEqual(['snapshot.0']);
  });
});
