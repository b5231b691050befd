import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { NetworkError } from '#00-introduction/world.js';
import { ANYONE_ID_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type StartServerOptions, startServer } from '#commands/server/start-server.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { libraryForPrograms } from '#tests/harness/current-build.node.js';
import { diskPath, isWindows, temporaryDirectory } from '#tests/harness/platform.node.js';
import { golden } from '#tests/harness/project-files.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';

/** A private temporary directory, so that a test sees only its own files. */
let dir: string;
beforeEach(() => {
  dir = temporaryDirectory('start-server-');
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, dir);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true, force: true });
});

test('by default, uses a free port and a temporary data directory', async () => {
  let dataDir: string;
  {
    await using server = await startServer({ quiet: true });
    dataDir = server.dataDir;
    expect(server).toMatchObject({ host: '127.0.0.1', connectString: `127.0.0.1:${server.port}` });
    expect(existsSync(dataDir)).toBe(true);
    const client = await connect(server.connectString);
    await client.create('/here', 'data');
    expect((await client.getData('/here')).data?.toString()).toBe('data');
    await client.close();
  }
  expect(existsSync(dataDir)).toBe(false);
});

test('works with fake timers', async () => {
  vi.useFakeTimers();
  try {
    await using server = await startServer({ quiet: true });
    const client = await connect(server.connectString);
    expect(await client.create('/here')).toBe('/here');
    await client.close();
  } finally {
    vi.useRealTimers();
  }
});

test('two servers get different ports and directories', async () => {
  await using one = await startServer({ quiet: true });
  await using other = await startServer({ quiet: true });
  expect(one.port).not.toBe(other.port);
  expect(one.dataDir).not.toBe(other.dataDir);
});

test('an explicit dataDir is kept and can be reused', async () => {
  const dataDir = diskPath(dir, 'data');
  {
    await using server = await startServer({ dataDir, quiet: true });
    expect(server.dataDir).toBe(dataDir);
    const client = await connect(server.connectString);
    await client.create('/kept');
    await client.close();
  }
  await using server = await startServer({ dataDir, quiet: true });
  const client = await connect(server.connectString);
  expect(await client.exists('/kept')).not.toBeNull();
  await client.close();
});

describe('fault injection', () => {
  test('restart keeps the data, the port and the sessions', async () => {
    await using server = await startServer({ quiet: true });
    await using client = await connect(server.connectString, { retryDelayMs: 20 });
    await client.create('/mine', '', { mode: CreateMode.ephemeral });
    await server.stop();
    await client.until('suspended');
    await expect(connect(server.connectString, { connectTimeoutMs: 100 })).rejects.toThrow('connection refused');
    await Promise.all([server.restart(), server.restart()]);
    await client.until('connected');
    expect((await client.exists('/mine'))?.ephemeralOwner).toBe(client.sessionId);
  });

  test('restart fails after close', async () => {
    const server = await startServer({ quiet: true });
    const restarting = server.restart();
    await server.close();
    await restarting;
    await expect(server.restart()).rejects.toThrow('the server is closed');
    expect(readdirSync(dir)).toEqual([]);
  });

  test('clients reconnect after dropClients', async () => {
    await using server = await startServer({ quiet: true });
    await using client = await connect(server.connectString, { retryDelayMs: 20 });
    const statuses: string[] = [];
    client.onStatus((status) => statuses.push(status));
    server.dropClients();
    await client.until('suspended');
    await client.until('connected');
    expect(statuses).toEqual(['suspended', 'connected']);
  });

  test('expireSession expires the session and deletes its ephemeral nodes', async () => {
    await using server = await startServer({ quiet: true });
    await using client = await connect(server.connectString, { retryDelayMs: 20 });
    await using other = await connect(server.connectString);
    await client.create('/mine', '', { mode: CreateMode.ephemeral });
    await server.expireSession(client);
    expect(await other.exists('/mine')).toBeNull();
    await client.until('lost');
    expect(client.state).toBe('Expired');
    await server.expireSession(client);
    await expect(server.expireSession({ id: 5 } as never)).rejects.toThrow('session: id must be the sessionId');
  });

  test('isolate keeps clients out until heal, and a session can be expired by its ID meanwhile', async () => {
    await using server = await startServer({ quiet: true });
    await using expired = await connect(server.connectString, { retryDelayMs: 20 });
    await using kept = await connect(server.connectString, { retryDelayMs: 20 });
    await server.isolate();
    await Promise.all([expired.until('suspended'), kept.until('suspended')]);
    await expect(sendFourLetterWord(server.port, 'srvr').catch(() => '')).resolves.toBe('');
    await server.expireSession(expired.sessionId);
    const status = { state: 'standalone', isPartitioned: true, connections: 0, sessionIds: [kept.sessionId] };
    expect(await server.status()).toEqual(status);
    await server.heal();
    await Promise.all([expired.until('lost'), kept.until('connected')]);
  });

  test('a stopped server reports that it is down', async () => {
    await using server = await startServer({ quiet: true });
    await server.stop();
    expect(await server.status()).toEqual({ state: 'down', isPartitioned: false, connections: 0, sessionIds: [] });
    await expect(server.isolate()).rejects.toThrow('cannot partition the server: it is down');
    await expect(server.expireSession(1n)).rejects.toThrow('cannot expire a session: the server is down');
  });
});

test("loads a compressed snapshot written by Apache's server", async () => {
  const dataDir = diskPath(dir, 'data');
  mkdirSync(join(dataDir, 'version-2'), { recursive: true });
  for (const name of ['log.1', 'snapshot.1b.gz']) copyFileSync(golden(name), join(dataDir, 'version-2', name));
  const config = { extendedTypesEnabled: 'true' };
  await using server = await startServer({ dataDir, config, quiet: true });
  const client = await connect(server.connectString);
  expect(await client.exists('/ttl')).not.toBeNull();
  await client.close();
});

test('a second server on the same directory is rejected', async () => {
  const dataDir = diskPath(dir, 'data');
  {
    await using _ = await startServer({ dataDir, quiet: true });
    await expect(startServer({ dataDir, quiet: true })).rejects.toThrow(`${dataDir} is in use by another server`);
  }
  await using restarted = await startServer({ dataDir, quiet: true });
  expect(restarted.dataDir).toBe(dataDir);
});

test('close is idempotent', async () => {
  const server = await startServer({ quiet: true });
  await Promise.all([server.close(), server.close()]);
  await server.close();
  await using restarted = await startServer({ port: server.port, quiet: true });
  expect(restarted.port).toBe(server.port);
});

test('an invalid key is named in the error, and no files are left', async () => {
  const starting = startServer({ config: { tickTime: 'soon' }, quiet: true });
  await expect(starting).rejects.toThrow(ConfigError);
  await expect(starting).rejects.toThrow('config.tickTime is "soon", but must be an integer from 1 to 107374182');
  expect(readdirSync(dir)).toEqual([]);
});

test('zoo.cfg values may be numbers and booleans', async () => {
  // In zoo.cfg, skipACL takes yes or no, and extendedTypesEnabled takes true or false.
  const config = { tickTime: 20_000, skipACL: true, extendedTypesEnabled: true, snapCount: undefined as never };
  await using server = await startServer({ config, quiet: true });
  const client = await connect(server.connectString);
  expect(client.sessionTimeoutMs).toBe(40_000);
  await client.create('/locked', '', { acl: [{ perms: Perms.read, id: ANYONE_ID_UNSAFE }] });
  await client.setData('/locked', 'all the same');
  await client.create('/ttl', '', { mode: CreateMode.persistentWithTtl, ttlMs: 1000 });
  await client.close();
});

test.each([
  [null, 'startServer: expected an object, not null'],
  [
    { prot: 2181 },
    'startServer: unknown option "prot"; valid options are port, host, dataDir, config, authSchemes, quiet, log',
  ],
  [{ dataDir: '' }, 'dataDir must be a directory path'],
  [{ port: {} }, 'port must be a string, a number, true or false, not an object'],
  [{ config: 'zoo.cfg' }, 'config: expected an object, not a string'],
  [{ config: { tickTime: null } }, 'config: tickTime must be a string, a number, true or false, not null'],
  [{ config: { tickTime: true } }, 'config.tickTime is "true", but must be an integer'],
])('%j is rejected, and no files are left', async (options, message) => {
  const starting = startServer(options as StartServerOptions);
  await expect(starting).rejects.toThrow(ConfigError);
  await expect(starting).rejects.toThrow(message);
  expect(readdirSync(dir)).toEqual([]);
});

test('a port in use is reported, and no files are left', async () => {
  await using server = await startServer({ quiet: true });
  const before = readdirSync(dir);
  const starting = startServer({ port: server.port, quiet: true });
  await expect(starting).rejects.toThrow(NetworkError);
  await expect(starting).rejects.toThrow(`localhost:${server.port}: address already in use`);
  expect(readdirSync(dir)).toEqual(before);
});

test('options take precedence over zoo.cfg keys', async () => {
  const config = { clientPort: '1', dataDir: '/nowhere', clientPortAddress: '192.0.2.1' };
  await using server = await startServer({ port: 0, host: 'localhost', dataDir: dir, config, quiet: true });
  expect(server.dataDir).toBe(dir);
});

describe.skipIf(isWindows)('a program with an embedded server', () => {
  const library = libraryForPrograms();

  /** Runs a program that starts a server and then executes `more`, and sends it the signal. */
  function runAndSignal(
    signal: NodeJS.Signals,
    more: string,
  ): Promise<{ code: number | null; signal: string | null; text: string }> {
    const program = `import { existsSync } from 'node:fs';
      const { startServer } = await import('${library.url}');
      const server = await startServer({ quiet: true });
      ${more}
      console.log(server.dataDir);`;
    const args = [...library.nodeArgs, '--input-type=module', '-e', program];
    const child = spawnManaged(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    let text = '';
    return new Promise((resolve) => {
      child.stdout?.setEncoding('utf8').on('data', (more: string) => {
        if (text === '') child.kill(signal);
        text += more;
      });
      child.once('close', (code, exitSignal) => resolve({ code, signal: exitSignal, text }));
    });
  }

  /** Excludes tsx's cache directory. */
  const serverDirs = (): string[] => readdirSync(dir).filter((name) => name.startsWith('zoowalk-'));

  test.each(['SIGINT', 'SIGTERM'] as const)('is terminated by %s and leaves no directory behind', async (signal) => {
    expect(await runAndSignal(signal, '')).toEqual({ code: null, signal, text: expect.stringContaining(dir) });
    expect(serverDirs()).toEqual([]);
  });

  test('keeps the directory until its own signal handler exits', async () => {
    const signalHandler = `process.on('SIGTERM', () => setTimeout(() => {
      console.log(existsSync(server.dataDir));
      process.exit(7);
    }, 1));`;
    expect(await runAndSignal('SIGTERM', signalHandler)).toEqual({
      code: 7,
      signal: null,
      text: expect.stringMatching(/\ntrue\n$/),
    });
    expect(serverDirs()).toEqual([]);
  });
});
