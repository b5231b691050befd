/** Tests of peers that run as separate processes, as they do in production. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { exitStatusAfter } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'zoowalk-peers-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

/** The configuration of an ensemble of `count` servers on free ports. */
async function ensembleOf(count: number): Promise<Record<string, string>> {
  const config: Record<string, string> = { tickTime: '200', initLimit: '75', syncLimit: '75' };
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
  await other.waitForLog(/serving clients as follower/);
  expect(voter.logText()).toContain('Clients: none, because clientPort is not set.');
});

describe('three processes', () => {
  test('elect a leader, report their modes, fail over when the leader is killed, and stop on SIGTERM', async () => {
    const config = await ensembleOf(3);
    const servers = await Promise.all([start(config, 1), start(config, 2), start(config, 3)]);
    const [one, two, three] = servers as [ZoowalkProcess, ZoowalkProcess, ZoowalkProcess];
    try {
      expect(one.logText()).toContain('Server 1 is starting leader election (peers: 2, 3).\n');
      // The winner depends on which two servers start first, but all three eventually agree.
      await Promise.all(servers.map((server) => server.waitForLog(/serving clients as (the leader|follower)/)));
      const leader = servers.find((server) => server.logText().includes('serving clients as the leader'));
      expect(leader).toBeDefined();
      for (const server of servers) {
        const mode = server === leader ? 'leader' : 'follower';
        expect(await sendFourLetterWord(server.port, 'srvr')).toContain(`\nMode: ${mode}\n`);
        expect(await sendFourLetterWord(server.port, 'ruok')).toBe('imok');
      }

      await leader?.kill('SIGKILL');
      const others = servers.filter((server) => server !== leader);
      await Promise.all(others.map((server) => server.waitForLog(/looking for a leader, round/, 2)));
      const [newFollower, newLeader] = others as [ZoowalkProcess, ZoowalkProcess];
      await newLeader.waitForLog(/serving clients as the leader, in epoch 2/);
      await newFollower.waitForLog(/serving clients as follower, in epoch 2/);

      const exitStatuses = await Promise.all(others.map((server) => server.kill('SIGTERM')));
      expect(exitStatuses).toEqual(others.map(() => exitStatusAfter('SIGTERM')));
    } finally {
      await Promise.all([one, two, three].map((server) => server[Symbol.asyncDispose]()));
    }
  });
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
    await server.waitForLog(/serving clients as the leader/);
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
