/** A real server's audit log goes to a pipe that is read late. Every record then arrives, or is counted as dropped. */
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { setDataRequest } from '#tests/clients/requests.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

const STEPS = 10_000;

/** Sends one multi on each of several connections, stops the server, and only then reads its log. */
async function logAfter(multis: number): Promise<string> {
  const port = await freePort();
  const config = { clientPort: port, clientPortAddress: '127.0.0.1', dataDir: testDirectory(), 'audit.enable': true };
  const flags = Object.entries(config).map(([key, value]) => `-D${key}=${value}`);
  const server = spawnManaged(
    process.execPath,
    ['--max-old-space-size=64', ...programArguments(), 'server', ...flags],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  try {
    await once(server.stdout as NodeJS.ReadableStream, 'data');
    const steps = Array(STEPS).fill({ type: OpCode.setData, record: setDataRequest('/', '') });
    for (let i = 0; i < multis; i++) {
      using session = await openSession(port);
      await session.ok('multi', steps);
    }
    server.kill();
    return await text(server.stderr as NodeJS.ReadableStream);
  } finally {
    server.kill('SIGKILL');
  }
}

const recordsIn = (log: string): number => log.split('operation=setData').length - 1;

// On Windows, a write to a pipe blocks, and a signal ends the process at once.
test.skipIf(isWindows)('a server that shuts down first writes its waiting records', async () => {
  const log = await logAfter(2);
  expect(recordsIn(log)).toBe(2 * STEPS);
  expect(log).toContain('operation=serverStop');
});

test.skipIf(isWindows)('records beyond an eighth of the heap are dropped, and the log says how many', async () => {
  const log = await logAfter(9);
  const dropped = Number(/dropped (\d+) audit records/.exec(log)?.[1]);
  // The last of them is `serverStop`, unless the pipe had drained by then.
  expect(recordsIn(log) + dropped + Number(log.includes('operation=serverStop'))).toBe(9 * STEPS + 1);
});
