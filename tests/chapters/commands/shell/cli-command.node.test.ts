/** Tests what only the shell's process sees: signals, closed pipes, and the bytes of its input. */
import { Buffer } from 'node:buffer';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type RunningServer, startServer } from '#commands/server/start-server.node.js';
import { cliCommand } from '#commands/shell/cli-command.node.js';
import { isLinux, isWindows } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

let server: RunningServer;
let client: ZooKeeper;

beforeAll(async () => {
  server = await startServer({ port: 0 });
  client = await connect(server.connectString);
  await client.create('/a');
});
afterAll(async () => {
  await client.close();
  await server.close();
});

function spawnShell(...words: string[]): ChildProcessWithoutNullStreams {
  const args = [...programArguments(), 'cli', '-server', server.connectString, ...words];
  return spawnManaged(process.execPath, args, { stdio: 'pipe' }) as ChildProcessWithoutNullStreams;
}

/** @param script runs the shell as `"$@"` */
function spawnInBash(script: string): ChildProcessWithoutNullStreams {
  const args = ['-c', script, 'bash', process.execPath, ...programArguments(), 'cli', '-server', server.connectString];
  return spawnManaged('bash', args, { stdio: 'pipe' }) as ChildProcessWithoutNullStreams;
}

test.skipIf(isWindows).each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const)('%s stops a script and closes its session', async (signal, exitCode) => {
  const child = spawnShell();
  child.stdin.write('create -e /mine\nwatch /a\ncreate /later\n');
  await new Promise((resolve) => child.stdout.on('data', (bytes) => bytes.includes('Watching') && resolve(null)));
  child.kill(signal);
  const [errors, exit] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  expect([errors, exit]).toEqual([expect.stringContaining('No line after line 2 was run'), [exitCode, null]]);
  expect([await client.exists('/mine'), await client.exists('/later')]).toEqual([null, null]);
});

const EXPORT = '{"path":"/exported","data":""}\n';

/** Runs a script in an empty directory, in which `old` is a file that all users can read. */
async function exportInBash(script: string): Promise<{ directory: string; exitCode: number }> {
  const directory = testDirectory();
  await client.ensurePath('/exported');
  const [exitCode] = await once(spawnInBash(`cd "${directory}"; umask 0; echo old > old; ${script}`), 'exit');
  return { directory, exitCode };
}

test.skipIf(isWindows).each([
  ['a new file', '"$@" export /exported new', 'new', ['new', 'old']],
  ['an existing file', '"$@" export /exported old', 'old', ['old']],
  ['a link', 'ln -s old link; "$@" export /exported link', 'old', ['link', 'old']],
  ['a link without a target', 'ln -s new link; "$@" export /exported link', 'new', ['link', 'new', 'old']],
])('an export to %s is closed to other users', async (_, script, name, names) => {
  const { directory, exitCode } = await exportInBash(script);
  const file = `${directory}/${name}`;
  expect([exitCode, readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([0, EXPORT, 0o600]);
  expect(readdirSync(directory).sort()).toEqual(names);
  if (names.includes('link')) expect(lstatSync(`${directory}/link`).isSymbolicLink()).toBe(true);
});

test.skipIf(isWindows).each([
  ['a pipe', '"$@" export /exported /dev/stdout | cat >> old'],
  ['a redirected output', '"$@" export /exported /dev/stdout >> old'],
  ['a FIFO', 'mkfifo fifo; cat fifo >> old & "$@" export /exported fifo; wait'],
])('an export is written through %s', async (_, script) => {
  const { directory, exitCode } = await exportInBash(script);
  expect([exitCode, readFileSync(`${directory}/old`, 'utf8')]).toEqual([0, `old\n${EXPORT}`]);
});

test.skipIf(isWindows)('an export to a directory that does not exist is refused', async () => {
  const { directory, exitCode } = await exportInBash('"$@" export /exported new/');
  expect([exitCode, readdirSync(directory)]).toEqual([1, ['old']]);
});

test.skipIf(isWindows)('an export that cannot be written whole leaves only the old file', async () => {
  await client.create('/large', 'x'.repeat(20_000));
  const { directory, exitCode } = await exportInBash('ulimit -f 4; "$@" export /large old');
  expect([exitCode, readdirSync(directory), readFileSync(`${directory}/old`, 'utf8')]).toEqual([1, ['old'], 'old\n']);
});

test.skipIf(isWindows)('a signal ends an export whose FIFO is not being read', async () => {
  await client.create('/unread', 'x'.repeat(500_000));
  const { exitCode } = await exportInBash('mkfifo fifo; "$@" export /unread fifo & exec 3< fifo; kill $!; wait $!');
  expect(exitCode).toBe(143);
});

test('a single watch ends when its output has no reader', async () => {
  const child = spawnShell('watch', '/a');
  child.stdout.destroy();
  expect(await once(child, 'exit')).toEqual([0, null]);
});

test.each([
  ['stdout', ['watch /a', 'ls -R /', 'watch /a'], 'ls /', 0],
  ['stderr', ['get /nothing', 'ls /'], 'get /nothing', 1],
] as const)('a script runs to its end when %s has no reader', async (stream, firstLines, lastLine, exitCode) => {
  const child = spawnShell();
  child[stream].destroy();
  child.stdin.end([...firstLines, `create /${stream}`, lastLine].join('\n'));
  expect(await once(child, 'exit')).toEqual([exitCode, null]);
  expect(await client.exists(`/${stream}`)).not.toBeNull();
});

test.runIf(isLinux)('a script whose output is lost to a full disk runs to its end, and fails', async () => {
  const child = spawnInBash('exec "$@" > /dev/full');
  child.stdin.end('ls /\nls /\ncreate /full\n');
  const [errors, exit] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  expect([errors, exit]).toEqual(['Cannot write the output (ENOSPC).\nCreated /full\n', [1, null]]);
});

test.skipIf(isWindows).each(['\\351', '\\357\\277\\275'])('the bytes %s in an argument are refused', async (bytes) => {
  await client.setData('/a', 'old');
  const child = spawnInBash(`exec "$@" set /a $'${bytes}'`);
  expect(await text(child.stderr)).toContain('Use base64 with set -b, or a script');
  expect(String((await client.getData('/a')).data)).toBe('old');
});

test('a leading -- is dropped, and -h right after a command asks for help', () => {
  expect(cliCommand(() => {}, '').parseOptions(['--', '-r', 'ls', '-h'])).toEqual({
    operands: ['-r', 'ls', '-h'],
    unknown: ['-h'],
  });
});

test.each([
  ['a script with a BOM and CRLF', [], Buffer.from('\ufeffset /a é\u2028\ufffd\r\n'), 'é\u2028\ufffd'],
  ['a script in Latin-1', [], Buffer.from('set /a café\n', 'latin1'), 'old'],
  ['an argument that looks like a comment', ['set', '/a', '#'], '', '#'],
  ['a comment among the arguments', ['set', '/a', 'new', '#', 'comment'], '', 'new'],
  ['an argument that looks like a request for help', ['set', '/a', '--', '-h'], '', '-h'],
])('the value in %s is stored exactly or refused', async (_, words, script, expected) => {
  await client.setData('/a', 'old');
  const child = spawnShell(...words);
  child.stdin.end(script);
  expect(await once(child, 'exit')).toEqual([expected === 'old' ? 1 : 0, null]);
  expect(String((await client.getData('/a')).data)).toBe(expected);
});
