/** Tests the `zoowalk` command as a process. packaging.test.ts covers the published package. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { NPM_SUFFIX } from '#runtime/node/typed-commands.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { diskPath, exitStatusAfter, isWindows } from '#tests/harness/platform.node.js';
import { AWKWARD_PREFIX, testDirectory } from '#tests/harness/temp-directories.node.js';
import { HANG_TIMEOUT_MS, type RunResult, runProgram, spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

const args = programArguments();

let dir: string;
beforeEach(() => {
  dir = testDirectory(AWKWARD_PREFIX);
});

const zoowalk = (...extraArgs: string[]): Promise<RunResult> =>
  runProgram(process.execPath, [...args, ...extraArgs], { cwd: dir });

interface Started {
  readonly child: ChildProcess;
  readonly port: number;
  /** The output up to and including the startup banner. */
  readonly banner: string;
  readonly exitCode: Promise<number | null>;
}

/** Starts `zoowalk server` and waits for its startup banner. */
function startZoowalk(...extraArgs: string[]): Promise<Started> {
  const child = spawnManaged(process.execPath, [...args, 'server', ...extraArgs], {
    cwd: dir,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const exitCode = new Promise<number | null>((resolve) => child.once('exit', resolve));
  let printed = '';
  return new Promise((resolve, reject) => {
    for (const output of [child.stdout, child.stderr]) {
      output?.on('data', (text) => {
        printed += text;
        const [, port] = /Serving ZooKeeper clients on (?:localhost|127\.0\.0\.1):(\d+)/.exec(printed) ?? [];
        if (port !== undefined) resolve({ child, port: Number(port), banner: printed, exitCode });
      });
    }
    void exitCode.then((code) => reject(new Error(`the server exited with ${code}:\n${printed}`)));
  });
}

describe('zoowalk server', { timeout: HANG_TIMEOUT_MS }, () => {
  test('without a zoo.cfg, uses ./zoowalk-data, prints a banner and stops on SIGTERM', async () => {
    const { child, port, banner, exitCode } = await startZoowalk('-DclientPort=0', '-D', '4lw.commands.whitelist=ruok');
    expect(banner).toContain(`Data: ${diskPath(dir, 'zoowalk-data')}\n`);
    expect(banner).toContain(`Try:  npx${NPM_SUFFIX} zoowalk cli -server 127.0.0.1:${port}\n`);
    expect(banner.split('\n').filter((line) => line.length > 80 && !line.startsWith('Data:'))).toEqual([]);
    expect(await sendFourLetterWord(port, 'ruok')).toBe('imok');
    expect(readFileSync(join(dir, 'zoowalk-data/.gitignore'), 'utf8')).toBe('*\n');
    child.kill('SIGTERM');
    expect(await exitCode).toBe(exitStatusAfter('SIGTERM').exitCode);
  });

  test('with a zoo.cfg, tries to start the admin server on port 8080, and serves clients either way', async () => {
    writeFileSync(join(dir, 'zoo.cfg'), 'dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\n');
    const { child, banner, exitCode } = await startZoowalk('zoo.cfg');
    child.kill();
    await exitCode;
    expect(banner).toMatch(/admin server .* on port 8080\b/);
  });

  test('reads a zoo.cfg as ISO 8859-1', async () => {
    const file = join(dir, 'zoo.cfg');
    writeFileSync(
      file,
      `dataDir=d\\u00e4t\xe4\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n`,
      'latin1',
    );
    const { child, banner, exitCode } = await startZoowalk(file);
    expect(banner).toContain('Serving ZooKeeper clients on 127.0.0.1:');
    expect(existsSync(join(dir, 'dätä'))).toBe(true);
    expect(existsSync(join(dir, 'zoowalk-data'))).toBe(false);
    child.kill('SIGINT');
    expect(await exitCode).toBe(exitStatusAfter('SIGINT').exitCode);
  });

  test.skipIf(isWindows)('treats two signals in quick succession, as npm sends them, as one', async () => {
    const { child, exitCode } = await startZoowalk('-DclientPort=0');
    // Use different signals, because identical ones may be coalesced.
    child.kill('SIGINT');
    child.kill('SIGTERM');
    expect(await exitCode).toBe(0);
  });

  test('refuses a data directory only while another server is using it', async () => {
    const first = await startZoowalk('-DclientPort=0');
    const second = await zoowalk('server', '-DclientPort=0');
    expect(second).toEqual({
      exitCode: 3,
      stdout: '',
      stderr: `${diskPath(dir, 'zoowalk-data')} is in use by another server; stop that server or choose a different dataDir\n`,
    });
    first.child.kill('SIGKILL');
    await first.exitCode;
    const third = await startZoowalk('-DclientPort=0');
    third.child.kill('SIGTERM');
    expect(await third.exitCode).toBe(exitStatusAfter('SIGTERM').exitCode);
    expect(readdirSync(join(dir, 'zoowalk-data')).sort()).toEqual(['.gitignore', 'session-secret', 'version-2']);
  });

  test.skipIf(isWindows)('ignores SIGHUP when it has no terminal', async () => {
    const { child, exitCode } = await startZoowalk('-DclientPort=0');
    child.kill('SIGHUP');
    child.kill('SIGTERM');
    expect(await exitCode).toBe(0);
  });

  test('warns about unknown configuration keys', async () => {
    writeFileSync(join(dir, 'zoo.cfg'), 'dataDir=data\nclientPort=0\nticktime=5\nadmin.enableServer=false\n');
    const { child, banner, exitCode } = await startZoowalk('zoo.cfg');
    expect(banner).toMatch(/WARN {2}zoo\.cfg, line 3: ticktime has no effect: unknown or unsupported key\n/);
    child.kill('SIGTERM');
    await exitCode;
  });

  test('--log-format json makes all output JSON', async () => {
    const { child, banner, exitCode } = await startZoowalk('--log-format', 'json', '-DclientPort=0', '-Dticktime=5');
    const entries = banner.trimEnd().split('\n');
    expect(entries.map((line) => JSON.parse(line))).toMatchObject([
      { level: 'warn', message: expect.stringContaining('-Dticktime has no effect') },
      { level: 'info', message: expect.stringMatching(/^Serving ZooKeeper clients on /) },
    ]);
    child.kill('SIGTERM');
    expect(await exitCode).toBe(exitStatusAfter('SIGTERM').exitCode);
    const refused = await zoowalk('server', '--log-format=json', '-DtickTime=x');
    expect(refused).toMatchObject({ exitCode: 2, stdout: '' });
    expect(JSON.parse(refused.stderr)).toMatchObject({ level: 'error', message: expect.stringContaining('tickTime') });
  });

  test('--list-keys prints the configuration keys', async () => {
    const { exitCode, stdout } = await zoowalk('server', '--list-keys');
    expect(exitCode).toBe(0);
    expect(stdout).toContain('\ntickTime=3000\n');
  });
});

describe('a startup failure prints one line and sets the exit code', { timeout: HANG_TIMEOUT_MS }, () => {
  test.each<[args: string[], exitCode: number, message: RegExp]>([
    [['server', 'nowhere.cfg'], 2, /^cannot read .+nowhere\.cfg: no such file or directory \(ENOENT\)\n$/],
    [['server', '-DtickTime=x'], 2, /^-DtickTime is "x", but must be an integer from 1 to 107374182\n$/],
    [['server', '-D', '=x'], 2, /^error: option '-D <key=value>' argument '=x' is invalid\. Expected -Dkey=value\.\n$/],
    [['server', 'a.cfg', 'b.cfg'], 2, /^error: too many arguments for 'server'/],
    [['server', '--port=1'], 2, /^error: unknown option '--port=1'\n$/],
    [['serve'], 2, /^error: unknown command 'serve'\n\(Did you mean server\?\)\n$/],
    [
      ['server', '-DclientPort=0', '-Dzookeeper.datadir.autocreate=false'],
      3,
      /^.+\/zoowalk-data\S* does not exist and zookeeper\.datadir\.autocreate is false; create the directory or set the property to true\n$/,
    ],
    [['server', '-DclientPort=0', '-DdataDir=file/data'], 3, /^cannot list .+\/file: not a directory \(ENOTDIR\)\n$/],
  ])('%j', async (extraArgs, exitCode, message) => {
    writeFileSync(join(dir, 'file'), '');
    const result = await zoowalk(...extraArgs);
    expect(result).toMatchObject({ exitCode, stdout: '', stderr: expect.stringMatching(message) });
  });

  test('data files that show a loss', async () => {
    mkdirSync(join(dir, 'data/version-2'), { recursive: true });
    writeFileSync(join(dir, 'data/version-2/log.1.fixed'), 'x');
    const stderr = expect.stringMatching(
      /^.+ log\.1\.fixed is ignored because of its name\. Rename it to log\.1,.+\n$/,
    );
    expect(await zoowalk('server', '-DclientPort=0', '-DdataDir=data')).toMatchObject({ exitCode: 1, stderr });
  });

  test('a client port that is in use', async () => {
    const other = createServer();
    const port = await new Promise<number>((resolve) => {
      other.listen(0, '127.0.0.1', () => resolve((other.address() as { port: number }).port));
    });
    try {
      mkdirSync(join(dir, 'data'));
      const result = await zoowalk('server', `-DclientPort=${port}`, '-DclientPortAddress=127.0.0.1', '-DdataDir=data');
      expect(result).toEqual({
        exitCode: 1,
        stdout: '',
        stderr: `cannot listen on 127.0.0.1:${port}: address already in use (EADDRINUSE); set clientPort to a free port\n`,
      });
      await zoowalk('server', `-DclientPort=${port}`, '-DclientPortAddress=127.0.0.1');
      expect(existsSync(join(dir, 'zoowalk-data'))).toBe(false);
    } finally {
      other.close();
    }
  });
});

test('zoowalk --help and --version', { timeout: HANG_TIMEOUT_MS }, async () => {
  const help = await zoowalk('--help');
  expect(help).toMatchObject({ exitCode: 0, stderr: '' });
  expect(help.stdout).toMatch(/^Usage: zoowalk .*\n {2}server .*run a server\n/s);
  const version = await zoowalk('--version');
  expect(version).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/) });
});
