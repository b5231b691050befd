/**
 * Tests of the files that a reconfiguration writes next to zoo.cfg, and of the configuration that a restart reads from
 * them.
 */

import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { type PeerConfiguration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/server-id.js';
import { ConfigurationFiles } from '#25-production-ensemble/configuration-files.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { Simulation } from '#simulator/world/simulation.js';
import { isWindows } from '#testing/harness/platform.node.js';
import { proves } from '#testing/harness/proves.js';

const THREE = 'server.1=zoo1:2888:3888\nserver.2=zoo2:2888:3888\nserver.3=zoo3:2888:3888';
const HEAD = `# of the payout service
dataDir=/data
initLimit=10
syncLimit=5
reconfigEnabled=true
clientPort=2181
`;
const STATIC_CONFIG = `${HEAD}\n# the servers\n${THREE}\npeerType=participant\n`;

const line = (id: number, client = ';0.0.0.0:2181'): string => `server.${id}=zoo${id}:2888:3888:participant${client}`;
const configuration = (version: string, ...ids: number[]): QuorumVerifier =>
  parseQuorum([...ids.map((id) => line(id)), `version=${version}`].join('\n'), 'a configuration');

/** Server 1 on a simulated disk, into which the test can inject faults. */
class Server {
  readonly simulation = new Simulation({ seed: 1 });
  readonly machine = this.simulation.machine('zoo1');
  readonly failures: unknown[] = [];

  constructor(zooCfg = STATIC_CONFIG) {
    for (const directory of ['/data', '/conf']) this.disk.makeDirectories(directory);
    this.disk.syncDirectory('/');
    this.write('/data/myid', '1');
    this.write('/conf/zoo.cfg', zooCfg);
  }

  get disk(): Disk {
    return this.machine.world.disk;
  }

  write(path: string, text: string): void {
    const file = this.disk.open(path, 'create');
    file.writeNow(Buffer.from(text, 'latin1'), 0);
    file.syncNow();
    file.close();
    this.disk.syncDirectory(path.slice(0, path.lastIndexOf('/')));
  }

  text(name: string): string {
    return this.disk.readFile(`/conf/${name}`).toString('latin1');
  }

  get names(): string[] {
    return this.disk.list('/conf');
  }

  /** Reads the configuration as a starting server does. */
  read(): PeerConfiguration {
    const file = { name: 'zoo.cfg', text: this.text('zoo.cfg') };
    const read = readConfiguration(
      { file },
      { disk: this.disk, absolutePath: (path) => path.replace(/^(?!\/)/, '/conf/') },
    );
    return read.kind === 'peer' ? read : expect.unreachable();
  }

  store(): ConfigurationFiles {
    const { quorum: committed, myId: id, configFile, server } = this.read();
    const clientAddress = { host: server.clientPortAddress, port: server.clientPort };
    const onFailure = (error: unknown): void => void this.failures.push(error);
    return new ConfigurationFiles(this.machine.world, {
      id,
      zooCfg: configFile ?? '',
      committed,
      clientAddress,
      onFailure,
    });
  }

  /** Waits until the queued writes are durable. */
  flush(store: ConfigurationFiles): Promise<void> {
    return this.simulation.settle(store.pending ?? Promise.resolve());
  }

  commit(committedConfig: QuorumVerifier, store = this.store()): Promise<void> {
    store.saveCommitted(committedConfig);
    return this.flush(store);
  }
}

describe('when a configuration is committed', () => {
  test('zoo.cfg points to it and keeps its other settings', async () => {
    const server = new Server();
    const next = configuration('100000005', 1, 2, 4);
    await server.commit(next);
    expect(server.names).toEqual(['zoo.cfg', 'zoo.cfg.bak', 'zoo.cfg.dynamic.100000005']);
    expect(server.text('zoo.cfg.bak')).toBe(STATIC_CONFIG);
    expect(server.text('zoo.cfg')).toBe(
      `${HEAD.replace('clientPort=2181\n', '')}\n# the servers\ndynamicConfigFile=/conf/zoo.cfg.dynamic.100000005\n`,
    );
    expect(server.text('zoo.cfg.dynamic.100000005')).toBe(`${[1, 2, 4].map((id) => line(id)).join('\n')}\n`);
    expect(server.read()).toMatchObject({ lastSeenQuorum: null, server: { clientPort: 2181 }, warnings: [] });
    expect(server.read().quorum.toText()).toBe(next.toText());
    proves('FI-2', 'RC-05', 'RC-14');
  });

  test('clientPort stays in zoo.cfg if the server line has no client port', async () => {
    const server = new Server();
    await server.commit(configuration('5', 1, 2, 3));
    await server.commit(parseQuorum(`${THREE}\nversion=6`, 'a list without ports for clients'));
    expect(server.text('zoo.cfg')).toContain('\nclientPort=2181\ndynamicConfigFile=/conf/zoo.cfg.dynamic.6\n');
    expect(server.read().server.clientPort).toBe(2181);
  });

  test('characters outside Latin-1 are escaped, and others are preserved', async () => {
    const server = new Server();
    server.write('/conf/zoo.cfg', `\xef\xbb\xbf# f\xc3\xbcr \xe2\x82\xac\n${STATIC_CONFIG}`);
    await server.commit(configuration('5', 1, 2, 3));
    expect(server.text('zoo.cfg').split('\n')[0]).toBe('# f\xfcr \\u20ac');
  });

  test('a proposed configuration is removed unless it is newer', async () => {
    const server = new Server();
    const store = server.store();
    store.saveProposed(configuration('7', 1, 2));
    await server.commit(configuration('5', 1, 2, 3), store);
    expect(server.read()).toMatchObject({ quorum: { version: 5n }, lastSeenQuorum: { version: 7n } });
    await server.commit(configuration('7', 1, 2), store);
    expect(server.names).not.toContain('zoo.cfg.dynamic.next');
  });
});

test('the newest saved configuration survives a power loss at any step', async () => {
  let steps = 0;
  for (let isDone = false; !isDone; steps++) {
    const server = new Server();
    const store = server.store();
    await server.commit(configuration('5', 1, 2, 3), store);
    let stepsLeft = steps;
    server.simulation.onEvent((event) => {
      if ('path' in event && stepsLeft-- === 0) server.machine.crash();
    });
    const next = configuration('100000009', 1, 4, 5);
    let savedVersion = 5n;
    const change = async (): Promise<void> => {
      store.saveProposed(next);
      await store.pending;
      savedVersion = next.version;
      store.saveCommitted(next);
      await store.pending;
      isDone = true;
      server.machine.crash();
    };
    void change();
    await server.simulation.runUntil(() => !server.machine.isRunning);
    server.machine.restart();
    const { quorum, lastSeenQuorum } = server.read();
    const newest = [quorum.version, lastSeenQuorum?.version ?? 0n].reduce((one, other) => (one > other ? one : other));
    // A save that had not completed may or may not have survived.
    expect([savedVersion, next.version], `after ${steps} steps`).toContain(newest);
    if (isDone) expect(quorum.toText()).toBe(next.toText());
  }
  expect(steps).toBeGreaterThan(15);
  proves('RC-05');
});

describe('a server that is not in the configuration', () => {
  test('keeps its initial configuration until it is added', async () => {
    const server = new Server();
    const store = server.store();
    store.saveProposed(configuration('5', 2, 3));
    await server.commit(configuration('5', 2, 3), store);
    expect(server.names).toEqual(['zoo.cfg']);
    await server.commit(configuration('6', 1, 2, 3), store);
    expect(server.read().quorum.version).toBe(6n);
    proves('RC-15');
  });

  test('cannot restart after it was removed, and reports why', async () => {
    const server = new Server();
    const store = server.store();
    await server.commit(configuration('5', 1, 2, 3), store);
    await server.commit(configuration('6', 2, 3), store);
    expect(() => server.read()).toThrow(
      '/data/myid, line 1 is "1", but /conf/zoo.cfg.dynamic.6 has no server.1; it has server.2, server.3',
    );
  });
});

test('a failed write is fatal unless only the version has changed', async () => {
  const server = new Server();
  const store = server.store();
  server.machine.disk.faults.limitBytes = server.machine.disk.usedBytes;
  await server.commit(parseQuorum(`${THREE}\nversion=5`, 'the same list'), store);
  expect(server.machine.logEntries.at(-1)?.message).toMatch(/cannot write .* the membership is unchanged/);
  expect(await server.simulation.settle(store.probe())).toBeInstanceOf(DiskError);
  expect([store.pending, server.failures]).toEqual([null, []]);
  store.saveProposed(configuration('6', 1, 2));
  await expect(server.flush(store)).rejects.toThrow(DiskError);
  expect(server.failures).toEqual([expect.any(DiskError)]);
  // The barrier stays up, even when the disk has room again.
  server.machine.disk.faults.limitBytes = Number.POSITIVE_INFINITY;
  await expect(server.commit(configuration('6', 1, 2), store)).rejects.toThrow(DiskError);
  expect(server.read().quorum.allMembers.size).toBe(3);
});

test.skipIf(isWindows)(
  'zoo.cfg and its backup keep restrictive permissions, because they may contain passwords',
  async () => {
    const dir = mkdtempSync(`${tmpdir()}/zoowalk-conf-`);
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const zooCfg = `${dir}/zoo.cfg`;
    writeFileSync(zooCfg, STATIC_CONFIG, { mode: 0o600 });
    const owner = { id: serverId(1n), zooCfg, committed: configuration('0', 1, 2, 3), clientAddress: null };
    const files = new ConfigurationFiles(realWorld(), { ...owner, onFailure: () => {} });
    files.saveCommitted(configuration('100000000', 1, 2, 3));
    await files.pending;
    expect([zooCfg, `${zooCfg}.bak`].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
  },
);
