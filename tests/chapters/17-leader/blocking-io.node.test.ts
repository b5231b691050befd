/** Checks that real server processes make no blocking file system call while they serve. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect as connectSocket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { programArguments, startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const TRACER = new URL('../../faults/trace-blocking-io.node.mjs', import.meta.url).href;
const SUPER_USER = 'super:secret';
const SETTINGS = {
  initLimit: '40',
  syncLimit: '40',
  reconfigEnabled: 'true',
  skipACL: 'yes',
  snapCount: '100',
  'audit.enable': 'true',
  'autopurge.purgeInterval': '200ms',
  'admin.serverAddress': '127.0.0.1',
  'admin.rateLimiterIntervalInMS': '0',
  'DigestAuthenticationProvider.superDigest': generateDigest(SUPER_USER),
};
/** The kernel answers these calls from memory, without waiting for a local disk. */
const HARMLESS = /^BLOCKING (fstatSync \d+|closeSync \d+|\w+ \/proc\/.*)$/;
/** Only the log orders the start of serving and the traced calls. Polling for the mode would miss the first calls. */
const MEMBER_SERVES = 'serving clients as';
const STANDALONE_SERVES = 'operation=serverStart';

function blockingCallsWhileServing(server: ZoowalkProcess, startsServing: string): string[] {
  expect(server.logText(), 'the log must show when serving starts').toContain(startsServing);
  let isServing = false;
  return server
    .logText()
    .split('\n')
    .filter((line) => {
      if (line.includes(startsServing)) isServing = true;
      else if (/stopped (leading|following)/.test(line)) isServing = false;
      return isServing && line.startsWith('BLOCKING') && !HARMLESS.test(line);
    });
}

/** Like `echo word | nc -N`: half-closes the connection before the reply arrives. */
async function askAndHalfClose(port: number, word: string): Promise<string> {
  const socket = connectSocket(port, '127.0.0.1');
  await once(socket, 'connect');
  return text(socket.end(`${word}\n`));
}

async function admin(port: number, path: string, request: RequestInit = {}): Promise<ArrayBuffer> {
  const headers = { Authorization: `digest ${SUPER_USER}` };
  const response = await fetch(`http://127.0.0.1:${port}/commands/${path}`, { ...request, headers });
  expect(response.status, path).toBe(200);
  return response.arrayBuffer();
}

async function monitor(server: ZoowalkProcess, adminPort: number): Promise<void> {
  for (const word of createFourLetterWords().keys())
    expect(await askAndHalfClose(server.port, word), word).not.toBe('');
  for (const command of ['stats', 'dirs', 'last_snapshot', 'monitor', 'configuration']) await admin(adminPort, command);
}

test.each(['yes', 'no'])(
  'with forceSync=%s, writes, log rolls, snapshots, purges, monitoring and a backup block no standalone server',
  async (forceSync) => {
    const adminPort = await freePort();
    await using server = await startZoowalkProcess({
      config: { ...SETTINGS, forceSync, txnLogSizeLimitInKb: '2', 'admin.serverPort': String(adminPort) },
      program: ['--import', TRACER, ...programArguments()],
    });
    const client = await connect(`${server.host}:${server.port}`);
    await client.create('/a');
    while (!server.logText().includes('purged: ')) await client.setData('/a', 'x');
    await client.close();
    await monitor(server, adminPort);
    await admin(adminPort, 'snapshot');
    await server.kill();

    expect(server.logText()).toContain('BLOCKING mkdirSync');
    expect([...new Set(blockingCallsWhileServing(server, STANDALONE_SERVES))]).toEqual([]);
  },
);

test('writes, snapshots, purges, a reconfig, DIFF, SNAP, monitoring, a backup and a restore block no serving member', async () => {
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], SETTINGS);
  const adminPorts = [0, await freePort(), await freePort(), await freePort()];
  const configOf = zoo.configOf.bind(zoo);
  zoo.configOf = (id) => ({ ...configOf(id), 'admin.serverPort': String(adminPorts[id]) });
  const started: ZoowalkProcess[] = [];
  const start = async (id: number): Promise<ZoowalkProcess> => {
    const server = await zoo.startZoowalk(id, { program: ['--import', TRACER, ...programArguments()] });
    started.push(server);
    return server;
  };
  const servers = await Promise.all([1, 2, 3].map(start));
  const leaderId = await zoo.waitUntilServing();
  const leader = servers[leaderId - 1] as ZoowalkProcess;
  const followerId = leaderId === 1 ? 2 : 1;
  const client = await connect(zoo.connectStringOf(leaderId));
  await client.create('/a');
  const write = (count: number) => Promise.all(Array.from({ length: count }, () => client.setData('/a', 'x')));

  while (!leader.logText().includes('purged: ')) await write(50);
  await client.reconfigure({ joining: [zoo.serverSpecOf(followerId)] });

  // More than the 500 transactions that the leader keeps in memory.
  await zoo.kill(followerId);
  await write(600);
  await start(followerId);
  await zoo.waitUntilServing();
  expect(leader.logText()).toMatch(/sending 6\d\d transactions/);

  await zoo.kill(followerId);
  rmSync(zoo.member(followerId).dataDir, { recursive: true });
  await start(followerId);
  await zoo.waitUntilServing();
  expect(zoo.logText(followerId)).toContain('receiving a snapshot');
  await client.close();

  const adminPort = adminPorts[leaderId] as number;
  await monitor(leader, adminPort);
  await admin(adminPort, 'restore', { method: 'POST', body: await admin(adminPort, 'snapshot') });
  await zoo.waitUntilServing();

  expect(leader.logText()).toContain('BLOCKING renameSync');
  expect([...new Set(started.flatMap((server) => blockingCallsWhileServing(server, MEMBER_SERVES)))]).toEqual([]);
});
