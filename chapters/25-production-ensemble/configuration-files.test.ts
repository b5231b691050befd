/**
 * Tests of the files that a reconfiguration writes next to zoo.cfg, and of the configuration that a restart reads from
 * them.
 */

import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { type PeerConfiguration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { ConfigurationFiles } from '#25-production-ensemble/configuration-files.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { Simulation } from '#simulator/world/simulation.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';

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
  read(properties: Record<string, string> = {}): PeerConfiguration {
    const file = { name: 'zoo.cfg', text: decodeConfigFile(this.disk.readFile('/conf/zoo.cfg')) };
    const read = readConfiguration(
      { file, properties },
      { disk: this.disk, absolutePath: (path) => path.replace(/^(?!\/)/, '/conf/') },
    );
    return read.kind === 'peer' ? read : expect.unreachable();
  }

  store(properties: Record<string, string> = {}): ConfigurationFiles {
    const {
      quorum: committed,
      lastSeenQuorum: proposed,
      membershipSource: source,
      myId: id,
      configFile,
      server,
    } = this.read(properties);
    const clientAddress = { host: server.clientPortAddress, port: server.clientPort };
    const onFailure = (error: unknown): void => void this.failures.push(error);
    return new ConfigurationFiles(this.machine.world, {
      id,
      zooCfg: configFile ?? '',
      dataDir: server.dataDir,
      committed,
      proposed,
      source,
      quorumOptions: {},
      clientAddress,
      onFailure,
    });
  }

  /** Makes every attempt to replace zoo.cfg fail, as on a mount point that was not recognized. */
  pinZooCfg(): { mockRestore(): void } {
    const rename = this.disk.renameAsync.bind(this.disk);
    return vi
      .spyOn(this.disk, 'renameAsync')
      .mockImplementation((from, to) =>
        to === '/conf/zoo.cfg' ? Promise.reject(new DiskError('EBUSY', to)) : rename(from, to),
      );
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

  test.each([
    ['ISO 8859-1', '', 'latin1', '/Jürgen'],
    ['UTF-8 without a byte order mark', '', 'utf8', '/Ärger/测试'],
    ['UTF-8', '\ufeff', 'utf8', '/Jürgen/€/🦓'],
    ['UTF-16', '\ufeff', 'utf16le', '/Jürgen/€/🦓'],
    ['UTF-8 with backslashes', '\ufeff', 'utf8', String.raw`/a\测/b\\试/c\\\测`],
  ] as const)('a zoo.cfg in %s keeps its values', async (_, mark, encoding, path) => {
    const saved = Buffer.from(`${mark}dataLogDir=${path}\n# für uns\n${STATIC_CONFIG}`, encoding).toString('latin1');
    const server = new Server(saved);
    const { dataLogDir } = server.read().server;
    await server.commit(configuration('100000005', 1, 2, 4));
    expect(server.text('zoo.cfg.bak')).toBe(saved);
    expect(server.read().server.dataLogDir).toBe(dataLogDir);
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
    await server.commit(configuration('4', 1, 2, 3), store);
    store.saveProposed(configuration('7', 1, 2));
    await server.commit(configuration('5', 1, 2, 3), store);
    expect(server.read()).toMatchObject({ quorum: { version: 5n }, lastSeenQuorum: { version: 7n } });
    await server.commit(configuration('7', 1, 2), store);
    expect(server.names).not.toContain('zoo.cfg.dynamic.next');
  });
});

test.each(['dynamic', 'static', 'pinned'])(
  'the newest configuration survives a power loss at any step: %s zoo.cfg',
  async (kind) => {
    let steps = 0;
    for (let isDone = false; !isDone; steps++) {
      const server = new Server();
      const store = server.store();
      if (kind === 'pinned') server.pinZooCfg();
      if (kind !== 'static') await server.commit(configuration('5', 1, 2, 3), store);
      let stepsLeft = steps;
      server.simulation.onEvent((event) => {
        if ('path' in event && stepsLeft-- === 0) server.machine.crash();
      });
      const next = configuration('100000009', 1, 4, 5);
      let savedVersion = kind === 'static' ? 0n : 5n;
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
      const newest = [quorum.version, lastSeenQuorum?.version ?? 0n].reduce((one, other) =>
        one > other ? one : other,
      );
      // A save that had not completed may or may not have survived.
      expect([savedVersion, next.version], `after ${steps} steps`).toContain(newest);
      if (isDone) expect(quorum.toText()).toBe(next.toText());
    }
    expect(steps).toBeGreaterThan(15);
    proves('RC-05');
  },
);

describe('when zoo.cfg cannot be replaced', () => {
  const FOUR = configuration('5', 1, 2, 3, 4);
  const ids = ({ quorum }: PeerConfiguration): string => [...quorum.allMembers.keys()].join();
  const edit = (server: Server, from: string, to: string): void =>
    server.write('/conf/zoo.cfg', server.text('zoo.cfg').replace(from, to));
  async function reconfigured(next = FOUR, zooCfg = STATIC_CONFIG): Promise<Server> {
    const server = new Server(zooCfg);
    server.pinZooCfg();
    await server.commit(next);
    expect(server.text('zoo.cfg')).toBe(zooCfg);
    return server;
  }

  test('the committed and the proposed configuration survive a restart', async () => {
    const server = await reconfigured();
    const store = server.store();
    store.saveProposed(configuration('6', 1, 2));
    await server.flush(store);
    expect(server.read()).toMatchObject({ quorum: { version: 5n }, lastSeenQuorum: { version: 6n } });
    expect(server.read().warnings).toContain(
      'the server list in zoo.cfg is out of date; using the reconfigured one in /data/membership.json. ' +
        'To use the listed servers instead, stop all servers and delete that file on each',
    );
  });

  test('a client port that was moved overrides clientPort', async () => {
    const server = await reconfigured(parseQuorum(`${line(1, ';2182')}\n${line(2)}\nversion=5`, 'a list'));
    expect(server.read().server.clientPort).toBe(2182);
  });

  test('a client port that only the old server line has is kept', async () => {
    const zooCfg = `${HEAD.replace('clientPort=2181', '')}${[1, 2, 3].map((id) => line(id, ';2183')).join('\n')}`;
    const server = await reconfigured(parseQuorum(`${THREE}\nversion=5`, 'a list'), zooCfg);
    expect(server.read().server.clientPort).toBe(2183);
  });

  test('a later edit of the server list wins, but an edit of another setting does not', async () => {
    const server = await reconfigured();
    edit(server, 'initLimit=10', 'initLimit=20');
    expect(ids(server.read())).toBe('1,2,3,4');
    edit(server, 'server.3=zoo3', 'server.7=zoo7');
    expect(ids(server.read())).toBe('1,2,7');
    expect(server.read().warnings).toEqual([expect.stringMatching(/^ignoring .data.membership.json, because/)]);
  });

  test('an edit that precedes the reconfig does not win', async () => {
    const server = await reconfigured();
    const store = server.store();
    edit(server, 'server.3=zoo3', 'server.7=zoo7');
    await server.commit(configuration('6', 1, 2, 5), store);
    expect(ids(server.read())).toBe('1,2,5');
  });

  test('an edit that matches the reconfig keeps its version', async () => {
    const server = await reconfigured();
    edit(server, THREE, [1, 2, 3, 4].map((id) => line(id)).join('\n'));
    expect(server.read().quorum.version).toBe(5n);
  });

  test('turning reconfiguration off keeps the servers, with the version that a new server has', async () => {
    const server = await reconfigured();
    edit(server, 'reconfigEnabled=true', '');
    expect([ids(server.read()), server.read().quorum.version]).toEqual(['1,2,3,4', 0n]);
  });

  test('the membership moves back as soon as that is possible', async () => {
    const server = await reconfigured();
    vi.mocked(server.disk.renameAsync).mockRestore();
    await server.commit(configuration('6', 1, 2, 5));
    expect(server.text('zoo.cfg')).toContain('dynamicConfigFile=/conf/zoo.cfg.dynamic.6');
    expect(server.disk.list('/data')).toEqual(['myid']);
  });

  test('a removed server can start, but its listed self has no vote', async () => {
    const server = await reconfigured();
    await server.commit(configuration('6', 2, 3));
    expect([...server.read().quorum.allMembers.keys()]).toEqual([2n, 3n]);
  });

  test('a truncated or malformed membership file is reported with a remedy', async () => {
    const server = await reconfigured();
    const text = server.disk.readFile('/data/membership.json').toString().trimEnd();
    const prefixes = Array.from(text, (_, length) => text.slice(0, length));
    for (const corrupt of [...prefixes, 'null', '[]', '{"replaces":[1]}', text.replace(':2888', ':x')]) {
      server.write('/data/membership.json', corrupt);
      expect(() => server.read()).toThrow(/^.data.membership.json cannot be used .* delete this file$/);
    }
  });
});

test('server lines on the command line keep zoo.cfg from being rewritten', async () => {
  const server = new Server();
  const properties = { 'server.4': 'zoo4:2888:3888' };
  await server.commit(configuration('5', 1, 2, 5), server.store(properties));
  expect(server.read(properties).quorum.version).toBe(5n);
});

describe('a leftover .next file', () => {
  const FIVE = configuration('900000001', 1, 2, 3, 4, 5).toText();

  test.each([
    ['reconfigEnabled is false', false, 'false', FIVE],
    ['reconfigEnabled is false', true, 'false', FIVE],
    ['dynamicConfigFile is not set', false, 'true', FIVE],
    ['the file, line 1', true, 'true', 'server.1=zoo1:28'],
    ['it lists no voters', true, 'true', 'version=900000001'],
  ])('is ignored: %s', async (reason, isDynamic, reconfigEnabled, text) => {
    const server = new Server();
    if (isDynamic) await server.commit(configuration('5', 1, 2, 3));
    server.write('/conf/zoo.cfg.dynamic.next', text);
    expect(server.read({ reconfigEnabled })).toMatchObject({
      lastSeenQuorum: null,
      warnings: [expect.stringContaining(`ignoring the leftover file /conf/zoo.cfg.dynamic.next (${reason}`)],
    });
  });

  test('does not take effect when zoo.cfg gets a dynamic file', async () => {
    const server = new Server();
    server.write('/conf/zoo.cfg.dynamic.next', FIVE);
    await server.commit(configuration('5', 1, 2, 3));
    expect(server.read().lastSeenQuorum).toBeNull();
  });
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

  test('must save the proposal that adds it, although its own list is the same', async () => {
    const server = new Server();
    const store = server.store();
    await server.commit(configuration('5', 2, 3), store);
    server.machine.disk.faults.limitBytes = server.machine.disk.usedBytes;
    store.saveProposed(parseQuorum(`${THREE}\nversion=6`, 'the same list'));
    await expect(server.flush(store)).rejects.toThrow(DiskError);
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
  expect(server.machine.logEntries.at(-1)?.message).toMatch(/cannot save .* the membership is unchanged/);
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
    const files = new ConfigurationFiles(realWorld(), {
      ...owner,
      dataDir: dir,
      proposed: null,
      quorumOptions: {},
      onFailure: () => {},
    });
    files.saveCommitted(configuration('100000000', 1, 2, 3));
    await files.pending;
    expect([zooCfg, `${zooCfg}.bak`].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
  },
);
