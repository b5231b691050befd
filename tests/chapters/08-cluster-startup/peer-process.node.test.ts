/** Tests of peers that run as separate processes, as they do in production. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord, waitForMode } from '#tests/clients/four-letter-word.node.js';
import { exitStatusAfter } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { currentEpochOf, startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const TIMING = { tickTime: '200', initLimit: '75', syncLimit: '75' };

let dir: string;
beforeEach(() => {
  dir = testDirectory();
});

/** The configuration of an ensemble of `count` servers on free ports. */
async function ensembleOf(count: number): Promise<Record<string, string>> {
  const config: Record<string, string> = { ...TIMING };
  for (let id = 1; id <= count; id++) config[`server.${id}`] = `127.0.0.1:${await freePort()}:${await freePort()}`;
  return config;
}

const start = (config: Record<string, string>, myId: number): Promise<ZoowalkProcess> =>
  startZoowalkProcess({ config, myId, dataDir: join(dir, `data${myId}`) });

test('a member without a client port votes', async () => {
  const config = await ensembleOf(2);
  const configFile = join(dir, 'zoo.cfg');
  writeFileSync(configFile, formatProperties({ ...config, dataDir: dir }));
  await using voter = await startZoowalkProcess({ configFile, dataDir: dir, myId: 2 });
  await using other = await start(config, 1);
  await waitForMode(other, 'follower');
  expect(voter.logText()).toContain('Clients: none, because clientPort is not set.');
});

test('three processes elect a leader, report their modes, fail over when the leader is killed, and stop on SIGTERM', async () => {
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], TIMING);
  const servers = await Promise.all([zoo.startZoowalk(1), zoo.startZoowalk(2), zoo.startZoowalk(3)]);
  expect(zoo.logText(1)).toContain('Server 1 is starting leader election (peers: 2, 3).\n');
  // The winner depends on which two servers start first, but all three eventually agree.
  const leaderId = await zoo.waitUntilServing();
  const others = servers.filter((_, index) => index + 1 !== leaderId);
  for (const server of others) await waitForMode(server, 'follower');
  for (const server of servers) expect(await sendFourLetterWord(server.port, 'ruok')).toBe('imok');

  await zoo.kill(leaderId);
  const [newFollower, newLeader] = others as [ZoowalkProcess, ZoowalkProcess];
  await waitForMode(newLeader, 'leader');
  await waitForMode(newFollower, 'follower');
  expect(others.map(currentEpochOf)).toEqual([2, 2]);

  const exitStatuses = await Promise.all(others.map((server) => server.kill('SIGTERM')));
  expect(exitStatuses).toEqual(others.map(() => exitStatusAfter('SIGTERM')));
});

describe('one process', () => {
  test('without a quorum stays in LOOKING and stops on SIGTERM', async () => {
    await using server = await start(await ensembleOf(3), 2);
    await server.waitForLog(/no leader yet; next notification timeout/);
    expect(await sendFourLetterWord(server.port, 'srvr')).toMatch(/^This ZooKeeper instance is not currently serving/);
    expect(await server.kill('SIGTERM')).toEqual(exitStatusAfter('SIGTERM'));
  });

  test('leads an ensemble of one', async () => {
    await using server = await start({ ...(await ensembleOf(1)), standaloneEnabled: 'false' }, 1);
    expect(server.logText()).toContain('Server 1 is starting leader election (no peers).\n');
    await waitForMode(server, 'leader');
    expect(await server.kill('SIGINT')).toEqual(exitStatusAfter('SIGINT'));
  });

  test('whose election port is in use tries three times, then exits with code 14', async () => {
    const config = await ensembleOf(3);
    const port = Number(config['server.1']?.split(':')[2]);
    const other = await new Promise<Server>((resolve) => {
      const server = createServer().listen(port, '127.0.0.1', () => resolve(server));
    });
    try {
      await using server = await start(config, 1);
      expect(await server.exited).toEqual({ exitCode: 14, signal: null });
      expect(server.logText()).toContain(
        `cannot listen on 127.0.0.1:${port}: address already in use (EADDRINUSE); the port comes from this server's server.N line: free the port or change that line\n`,
      );
      proves('QC-13', 'FI-13');
    } finally {
      other.close();
    }
  });

  test('whose server line has a non-local address exits with code 14, unless quorumListenOnAllIPs is set', async () => {
    // An address reserved for documentation, which no machine has.
    const config = { ...(await ensembleOf(3)), 'server.1': `192.0.2.1:${await freePort()}:${await freePort()}` };
    await using server = await start(config, 1);
    expect(await server.exited).toEqual({ exitCode: 14, signal: null });
    expect(server.logText()).toContain(
      ": the address is not assigned to this machine (EADDRNOTAVAIL); the address comes from this server's server.N line: " +
        'correct it, or set quorumListenOnAllIPs=true if other servers reach this machine at that address\n',
    );
    await using other = await start({ ...config, quorumListenOnAllIPs: 'true' }, 1);
    await other.waitForLog(/no leader yet; next notification timeout/);
    expect(await other.kill('SIGTERM')).toEqual(exitStatusAfter('SIGTERM'));
    proves('CF-39', 'QC-13');
  });

  test('without a valid myid does not start', async () => {
    const config = await ensembleOf(3);
    const dataDir = join(dir, 'data');
    const starting = (): Promise<ZoowalkProcess> => startZoowalkProcess({ config, dataDir });
    await expect(starting()).rejects.toThrow(
      /the process exited with 2\n.*\/myid is missing: create it with this server's ID/,
    );
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), '7\n');
    await expect(starting()).rejects.toThrow(
      /the process exited with 2\n.*\/myid, line 1 is "7", but the configuration has no server\.7/,
    );
    proves('CF-08');
  });
});
