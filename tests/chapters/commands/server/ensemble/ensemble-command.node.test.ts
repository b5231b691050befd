import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { globSync } from 'tinyglobby';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { exitStatusAfter, isWindows } from '#tests/harness/platform.node.js';
import { BUNDLE } from '#tests/harness/project-files.node.js';
import { AWKWARD_PREFIX, testDirectory } from '#tests/harness/temp-directories.node.js';
import { runProgram, spawnManaged } from '#tests/processes/child-process.node.js';

/** The client, quorum, election and admin ports of three servers, relative to `--port`. */
const PORT_OFFSETS = [0, 707, 1707, 2707].flatMap((offset) => [offset, offset + 1, offset + 2]);

const createWorkDir = (): string => testDirectory(AWKWARD_PREFIX);

/** Starts the command without a terminal and collects its output. */
async function startCommand() {
  const port = await freePort(PORT_OFFSETS);
  const child = spawnManaged(process.execPath, [BUNDLE, 'ensemble', '--port', String(port)], {
    stdio: ['pipe', 'pipe', 'inherit'],
    cwd: createWorkDir(),
  });
  const lines: string[] = [];
  if (child.stdout) createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
  const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
  onTestFinished(async () => {
    child.kill('SIGINT');
    await exited;
  });
  const waitForLine = (line: RegExp): Promise<string> => {
    const from = lines.length;
    const found = () => lines.slice(from).find((one) => line.test(one));
    return eventually(
      `the output matches ${line}`,
      () => found() !== undefined,
      () => lines.join('\n'),
    ).then(() => found() ?? '');
  };
  return { port, child, lines, exited, waitForLine };
}

test.skipIf(isWindows)('under nohup, survives its unreadable standard input and a hangup', async () => {
  const cwd = createWorkDir();
  const args = ['-c', 'exec "$@" 0>/dev/null', 'sh', process.execPath, BUNDLE, 'ensemble', '2', '--port=0', '-d', '.'];
  const child = spawnManaged('sh', args, { cwd, detached: true });
  for await (const line of createInterface({ input: child.stdout as NodeJS.ReadableStream })) {
    if (line.includes('leader')) break;
  }
  // A shell sends SIGHUP to the whole process group of a job.
  process.kill(-Number(child.pid), 'SIGHUP');
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([0, null]);
  const logs = globSync('**/*.log', { cwd, absolute: true }).map((path) => readFileSync(path, 'utf8'));
  expect(logs).toEqual(Array(2).fill(expect.stringContaining('shutting down: received SIGTERM')));
});

test('without a terminal, prints state changes, reads commands from stdin, and stops its servers on exit', async ({
  skip,
}) => {
  const { port, child, lines, exited, waitForLine } = await startCommand();
  const page = waitForLine(/^Page: /);
  const leader = /^server (\d): leader, epoch 1$/.exec(await waitForLine(/leader, epoch 1/))?.[1];
  const fetchPage = async (): Promise<string> => (await fetch((await page).replace('Page: ', ''))).text();
  await eventually('the status page shows a healthy ensemble', async () =>
    (await fetchPage()).includes(`Server ${leader} is the leader, and all servers are in sync`),
  );
  const down = waitForLine(new RegExp(`^server ${leader}: down$`));
  const next = waitForLine(/leader, epoch 2/);
  child.stdin?.write(`kill ${leader}\n`);
  await down;
  await next;
  const follows = waitForLine(new RegExp(`^server ${leader}: follower, epoch 2$`));
  child.stdin?.write(`start ${leader}\nfeed 1\n`);
  await follows;
  expect(lines).toContain(
    'invalid command: expected one of kill, start, cut, heal, followed by a server ID from 1 to 3',
  );
  const client = await connect(`127.0.0.1:${port}`);
  await client.create('/a');
  await client.close();
  child.kill('SIGINT');
  expect(await exited).toBe(exitStatusAfter('SIGINT').exitCode);
  skip(isWindows, 'SIGINT kills the process at once, as in the next test');
  for (const offset of [0, 1, 2]) expect(await isRefused(port + offset)).toBe(true);
});

test('the servers exit even if the command is killed', async () => {
  const { port, child, exited, waitForLine } = await startCommand();
  await waitForLine(/leader, epoch 1/);
  child.kill('SIGKILL');
  await exited;
  for (const offset of [0, 1, 2])
    await eventually(`server ${offset + 1} has exited`, async () => isRefused(port + offset));
});

const isRefused = (port: number): Promise<boolean> =>
  sendFourLetterWord(port, 'ruok').then(
    () => false,
    (error: Error) => error.message.includes('ECONNREFUSED'),
  );

test('reports a port in use and an invalid count', async () => {
  const { port, waitForLine } = await startCommand();
  await waitForLine(/leader, epoch 1/);
  const second = await runProgram(process.execPath, [BUNDLE, 'ensemble', '--port', String(port)], {
    cwd: createWorkDir(),
  });
  expect(second).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/localhost:\d+: address already in use/) });
  expect(second.stderr).toContain('If a port is already in use, choose a different range with --port.');
  const wrong = await runProgram(process.execPath, [BUNDLE, 'ensemble', 'three']);
  expect(wrong).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('Expected an integer from 2 to 9.') });
});
