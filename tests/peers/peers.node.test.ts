/** Tests of the wrappers for third-party programs, run against Apache's server. */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { type ApacheServer, startApacheServer } from '#tests/peers/apache-server.node.js';
import { openCClient, runCClient } from '#tests/peers/c-client.node.js';
import { runKazoo } from '#tests/peers/kazoo.node.js';
import { apacheVersion, assertInstalled, peers } from '#tests/peers/peers.node.js';
import { runZkCli, runZkCliCommand } from '#tests/peers/zk-cli.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

test('the error for a missing peer names its package and the install command', () => {
  const peer = { title: 'Nobody', debianPackage: 'no-such-package', isInstalled: () => false };
  expect(() => assertInstalled(peer)).toThrow('Nobody is not installed (package no-such-package)');
  expect(() => assertInstalled(peer)).toThrow('npm run setup:peers');
});

test('a hung program is killed on timeout, and the error includes its output', async () => {
  await expect(runProgram('/bin/sh', ['-c', 'echo said; exec sleep 1000'], { timeoutMs: 2000 })).rejects.toThrow(
    'said',
  );
});

test('runProgram passes stdin and the environment, and returns the output and exit code', async () => {
  const result = await runProgram('/bin/sh', ['-c', 'cat; echo $ASKED >&2; exit 3'], {
    stdin: 'in',
    env: { ASKED: 'x' },
  });
  expect(result).toEqual({ exitCode: 3, stdout: 'in', stderr: 'x\n' });
});

describeWithPeers([peers.apacheServer], "Apache's server", () => {
  test('starts, responds, and cleans up on disposal', async () => {
    const server = await startApacheServer({ config: { tickTime: '1234' } });
    const { port, dataDir } = server;
    const conf = await sendFourLetterWord(port, 'conf');
    expect(conf).toContain('tickTime=1234\n');
    expect(conf).toContain(`dataDir=${dataDir}/version-2\n`);
    expect(await sendFourLetterWord(port, 'srvr')).toContain(`Zookeeper version: ${apacheVersion()}`);
    await server[Symbol.asyncDispose]();
    expect(existsSync(dataDir)).toBe(false);
    await expect(sendFourLetterWord(port, 'ruok')).rejects.toThrow('ECONNREFUSED');
  });

  test('reports why it cannot start', async () => {
    await expect(startApacheServer({ config: { tickTime: 'none' } })).rejects.toThrow(/did not start[\s\S]*"none"/);
  });

  test('keeps an acknowledged write across a kill and restart', async () => {
    await using first = await startApacheServer();
    using session = await openSession(first.port);
    await createNode(session, '/kept');
    await first.kill('SIGKILL');
    await using second = await startApacheServer({ dataDir: first.dataDir });
    using again = await openSession(second.port);
    expect((await again.call('exists', { path: '/kept', watch: false })).err).toBe(0);
  });
});

describeWithPeers([peers.apacheServer, peers.zkCli, peers.cClient, peers.kazoo], "Apache's clients", () => {
  let server: ApacheServer;
  beforeAll(async () => {
    server = await startApacheServer();
  });
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
  });

  test('zkCli runs a script', async () => {
    const { stdout, stderr } = await runZkCli(server, ['create /shell hello', 'get /shell', 'ls /']);
    expect(stdout).toContain('hello\n[shell, zookeeper]\n');
    expect(stderr).toBe('Created /shell\n');
  });

  test('zkCli runs one command and reports failure in its exit code', async () => {
    expect((await runZkCliCommand(server, 'ls', '/zookeeper')).stdout).toContain('[config, quota]\n');
    const failed = await runZkCliCommand(server, 'get', '/none');
    expect(failed).toMatchObject({ exitCode: 1, stderr: 'Node does not exist: /none\n' });
  });

  test('the C client runs one command', async () => {
    const { stderr } = await runCClient(server.port, 'create /from-c');
    expect(stderr).toContain('rc = 0');
    expect((await runCClient(server.port, 'get /none')).stderr).toContain('rc = -101');
  });

  test('the C client runs interactively', async () => {
    await using client = await openCClient(server.port);
    client.sendLine('create /typed');
    await client.waitFor(/rc = 0/);
    client.sendLine('wexists /typed');
    client.sendLine('set /typed x');
    expect(await client.waitFor(/CHANGED_EVENT[^\n]*\n/)).toContain('for path /typed');
  });

  test('kazoo runs a program', async () => {
    const { stdout } = await runKazoo(
      server.port,
      `client.create('/from-python', b'x')\nprint(client.get('/from-python')[0])`,
    );
    expect(stdout).toBe("b'x'\n");
    await expect(runKazoo(server.port, `client.get('/none')`)).rejects.toThrow('NoNodeError');
  });
});
