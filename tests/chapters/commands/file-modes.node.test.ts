/** What the server and the commands write is closed to other local users, even under a umask that closes nothing. */
import { Buffer } from 'node:buffer';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { SESSION_SECRET_FILE } from '#07-standalone-startup/connection/session-secret.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { replaceFile, replaceFileAsync } from '#runtime/atomic-file.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { golden } from '#tests/harness/project-files.node.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';

const modesOf = (dir: string, ...names: readonly string[]): string[] =>
  names.map((name) => (statSync(join(dir, name)).mode & 0o777).toString(8));

function openDirectory(): string {
  const previous = process.umask(0);
  onTestFinished(() => void process.umask(previous));
  const dir = testDirectory();
  chmodSync(dir, 0o755);
  return dir;
}

async function runServer(dataDir: string, dataLogDir: string = dataDir): Promise<void> {
  const config = withDefaults({ dataDir, dataLogDir, clientPort: 0, clientPortAddress: '127.0.0.1' });
  const server = new StandaloneServer(realWorld({ log: SILENT_LOG }), config);
  await server.start();
  await server.stop();
}

describe.skipIf(isWindows)('file modes', () => {
  test('the server closes the directories that it creates, and no others', async () => {
    const dir = openDirectory();
    await runServer(`${dir}/data`, `${dir}/logs`);
    expect(modesOf(dir, 'data', 'data/version-2', 'logs', 'logs/version-2')).toEqual(['700', '700', '700', '700']);
    mkdirSync(`${dir}/version-2`, 0o750);
    await runServer(dir);
    expect(modesOf(dir, '.', 'version-2')).toEqual(['755', '750']);
  });

  test('the session secret is private in an open directory, also after a careless copy', async () => {
    const dir = openDirectory();
    for (let start = 0; start < 2; start++) {
      await runServer(dir);
      expect(modesOf(dir, SESSION_SECRET_FILE)).toEqual(['600']);
      chmodSync(join(dir, SESSION_SECRET_FILE), 0o644);
    }
  });

  test('repair closes the directories that it creates, and keeps the session secret', async () => {
    const dir = openDirectory();
    await runServer(dir);
    await runFilesCommand(['repair', dir, '--into', `${dir}/data`, '--into-logs', `${dir}/logs`]);
    expect(modesOf(dir, 'data', 'data/version-2', 'logs', 'logs/version-2')).toEqual(['700', '700', '700', '700']);
    expect(modesOf(`${dir}/data`, SESSION_SECRET_FILE)).toEqual(['600']);
    expect(readFileSync(`${dir}/data/${SESSION_SECRET_FILE}`)).toEqual(readFileSync(`${dir}/${SESSION_SECRET_FILE}`));
  });

  test('the fixed and chopped copies of a log are private', async () => {
    const dir = openDirectory();
    copyFileSync(golden('log.1'), `${dir}/log.1`);
    await runFilesCommand(['log', '-r', `${dir}/log.1`]);
    await runFilesCommand(['log', '-c', '-z', '2', `${dir}/log.1`]);
    expect(modesOf(dir, 'log.1.fixed', 'log.1.chopped2')).toEqual(['600', '600']);
  });

  test.each([replaceFile, replaceFileAsync])(
    'replacement %# does not take over the mode of a temporary file that a crash left',
    async (replace) => {
      const dir = openDirectory();
      for (const name of ['zoo.cfg', 'zoo.cfg.unfinished', 'key.unfinished']) writeFileIn(dir, name, 'old');
      chmodSync(`${dir}/zoo.cfg`, 0o640);
      await replace(new RealDisk(), `${dir}/zoo.cfg`, Buffer.from('new'), { like: `${dir}/zoo.cfg` });
      await replace(new RealDisk(), `${dir}/key`, Buffer.from('new'), 'owner-only');
      expect(modesOf(dir, 'zoo.cfg', 'key')).toEqual(['640', '600']);
    },
  );
});
