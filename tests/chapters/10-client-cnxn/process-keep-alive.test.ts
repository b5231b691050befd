/** Tests that a disconnected client keeps the process alive only if the application can observe its session. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { startServer } from '#commands/server/start-server.node.js';
import { libraryForPrograms } from '#tests/harness/current-build.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { runProgram, spawnManaged } from '#tests/processes/child-process.node.js';

const scratch = suiteDirectory();

const library = libraryForPrograms();
/** Allows a session timeout longer than any test timeout. */
const LONG_SESSION_OPTIONS = { config: { tickTime: '10000000' }, quiet: true };
const LONG_TIMEOUT_MS = 100_000_000;

function writeProgram(name: string, text: string): string {
  const path = join(scratch, name);
  writeFileSync(path, `import { connect, startEnsemble, startServer } from '${library.url}';\n${text}`);
  return path;
}

const server = `startServer(${JSON.stringify(LONG_SESSION_OPTIONS)})`;
const ensemble = `startEnsemble(3, { config: { maxSessionTimeout: ${LONG_TIMEOUT_MS} } })`;
test.each<[string, string, string, boolean?]>([
  ['a node', "create('/a')", server],
  ['an ephemeral node', "create('/a', '', { mode: 1 })", server],
  ['a watch', "exists('/a', { watch() {} })", server],
  ['a node with renewSession', "create('/a')", server, true],
  ['an ephemeral node in an ensemble', "create('/a', '', { mode: 1 })", ensemble],
])(
  'node:test exits, with little log output, when an unclosed client has created %s',
  async (_, call, start, renewSession = false) => {
    const program = writeProgram(
      'forgotten.test.mjs',
      `import { after, test } from 'node:test';
    const zoo = await ${start};
    after(() => zoo.close());
    test('a', async () => {
      const connectString = zoo.connectString.replaceAll('127.0.0.1', 'localhost');
      const client = await connect(connectString, { sessionTimeoutMs: ${LONG_TIMEOUT_MS}, renewSession: ${renewSession} });
      await client.${call};
    });`,
    );
    const { exitCode, stdout, stderr } = await runProgram(process.execPath, [...library.nodeArgs, '--test', program]);
    expect(exitCode).toBe(0);
    expect(`${stdout}${stderr}`.match(/session 0x/g)?.length ?? 0).toBeLessThanOrEqual(4);
  },
);

test('an application that closes its own server still sees its requests fail and its session expire', async () => {
  const program = writeProgram(
    'closed.mjs',
    `const server = await startServer({ config: { tickTime: 200 }, quiet: true });
    let expire;
    const expired = new Promise((resolve) => { expire = resolve; });
    const client = await connect(server.connectString, {
      sessionTimeoutMs: 3000,
      watcher({ state }) { if (state === 'Expired') expire(state); },
    });
    await server.close();
    await client.getData('/').catch(({ message }) => console.log(message));
    console.log(await expired);`,
  );
  const { exitCode, stdout } = await runProgram(process.execPath, [...library.nodeArgs, program]);
  const loss = 'ConnectionLoss for /: getData was sent, but no reply arrived';
  expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: `${loss}\nExpired\n` });
});

test.each([
  ['a watcher', '{ watcher() {} }', ''],
  ['renewSession', '{ renewSession: true }', ''],
  ['an ephemeral node', '{}', "await client.create('/mine', '', { mode: 1 });"],
  ['requests', '{}', "const read = () => client.getData('/').then(read, read); void read();"],
])('an application with %s stays alive until it can reconnect', async (_, options, use) => {
  await using server = await startServer(LONG_SESSION_OPTIONS);
  const program = writeProgram(
    'waiting.mjs',
    `const client = await connect('${server.connectString}', { sessionTimeoutMs: ${LONG_TIMEOUT_MS}, ...${options} });
    ${use}
    console.log('ready');`,
  );
  const child = spawnManaged(process.execPath, [...library.nodeArgs, program], { stdio: ['ignore', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  await once(child.stdout as Readable, 'data');
  await server.close();
  // A process that is not kept alive exits on its own while the server restarts.
  await using restarted = await startServer({ ...LONG_SESSION_OPTIONS, port: server.port });
  expect(restarted.port).toBe(server.port);
  child.kill();
  expect(await exited).toEqual([null, 'SIGTERM']);
});

test('a renewing client waits for its servers to return, and lets the process exit after close', async () => {
  const options = { config: { tickTime: 100 }, quiet: true };
  await using server = await startServer(options);
  const program = writeProgram(
    'renewing.mjs',
    `import { retry } from '${library.url}';
    const client = await connect('${server.connectString}', { sessionTimeoutMs: 1000, renewSession: true, retryDelayMs: 50 });
    console.log('ready');
    await client.until('lost');
    console.log('lost');
    await client.until('connected');
    console.log('renewed');
    await client.until('lost');
    const backingOff = retry(client, () => client.sync(), { baseDelayMs: 2 ** 30, maxDelayMs: 2 ** 30 });
    await client.sync().catch(() => {});
    await client.close();
    await backingOff.catch(() => {});`,
  );
  const child = spawnManaged(process.execPath, [...library.nodeArgs, program], { stdio: ['ignore', 'pipe', 'ignore'] });
  const exited = once(child, 'exit');
  const lines = createInterface(child.stdout as Readable)[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe('ready');
  await server.close();
  expect((await lines.next()).value).toBe('lost');
  await using restarted = await startServer({ ...options, port: server.port });
  expect((await lines.next()).value).toBe('renewed');
  await restarted.close();
  expect(await exited).toEqual([0, null]);
});
