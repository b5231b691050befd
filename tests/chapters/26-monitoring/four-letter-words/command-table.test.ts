/** Tests the four-letter words: reply text, framing on the connection, and comparison with Apache's replies. */
import { beforeAll, describe, expect, test } from 'vitest';
import { DataTree } from '#01-data-model/data-tree.js';
import { TreeWatches } from '#02-watch/watch-manager.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { FULL_VERSION } from '#07-standalone-startup/config/version.js';
import { CnxnStats } from '#07-standalone-startup/connection/cnxn-stats.js';
import {
  type FourLetterWord,
  type MonitoredConnection,
  type MonitoredServer,
  runFourLetterWord,
} from '#07-standalone-startup/connection/four-letter-words.js';
import { SessionTracker } from '#11-session-buckets/session-tracker.js';
import { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { Summary } from '#runtime/summary.js';
import { Simulation } from '#simulator/world/simulation.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { connectRaw } from '#tests/clients/raw-connection.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const { world } = new Simulation({ seed: 1 }).machine('server');

const cnxnsOf = (connections: MonitoredConnection[]): MonitoredServer['cnxns'] => ({
  port: 2181,
  securePort: -1,
  connections,
});

const chainOf = (mode: MonitoredServer['chain']['mode']): MonitoredServer['chain'] => ({
  mode,
  sessions: new SessionTracker(world.clock, 3000, sessionId(1n), () => {}),
});

/** A fake server with empty state, plus the specified overrides. */
function monitored(overrides: Partial<MonitoredServer> = {}): MonitoredServer {
  return {
    world,
    config: withDefaults({ dataDir: '/data', clientPort: 0 }),
    cnxns: cnxnsOf([]),
    serverId: 1n,
    chain: chainOf('standalone'),
    isReadOnly: false,
    startedMs: 0,
    stats: new ServerStats(),
    limits: { connectionThrottle: { dropProbability: 0 } },
    outstanding: 0,
    database: {
      stats: {
        commitTimes: new Summary(),
        commitSizes: new Summary(),
        loadTimes: new Summary(),
        replayedTxns: new Summary(),
        slowFsyncs: 0,
      },
      divergence: { mismatches: 0 },
      snapshotter: { times: new Summary(), last: null },
      sessionTimeoutsMs: new Map(),
    },
    tree: DataTree.fresh({ extendedTypes: false }),
    watches: new TreeWatches(),
    ...overrides,
  };
}

/** Statistics for requests with these latencies, whose replies were flushed together. */
function statsOf(...latenciesMs: number[]): ServerStats {
  const stats = new ServerStats();
  for (const latencyMs of latenciesMs) stats.readLatencies.onReplyWritten(100 - latencyMs);
  stats.onRepliesFlushed({ monotonicMs: () => 100 });
  return stats;
}

function connection(overrides: Partial<MonitoredConnection> = {}): MonitoredConnection {
  return {
    remote: { host: '10.0.0.1', port: 1000 },
    localPort: 2181,
    session: null,
    outstanding: 1,
    isReading: true,
    output: { unsentBytes: 0 },
    stats: Object.assign(new CnxnStats(new ServerStats(), 0), { packetsReceived: 5, packetsSent: 4 }),
    process() {},
    ...overrides,
  };
}

const textOf = (response: unknown) => [...(response as Iterable<string>)].join('');

const run = (word: string, overrides?: Partial<MonitoredServer>, allowed: readonly string[] = ['*']) =>
  runFourLetterWord(createFourLetterWords(), allowed, word, monitored(overrides));

describe('runFourLetterWord', () => {
  test('requires the command or * in the whitelist', () => {
    expect(run('ruok', {}, ['srvr', 'ruok'])).toBe('imok');
    expect(run('ruok', {}, ['*'])).toBe('imok');
    expect(run('ruok', {}, ['srvr'])).toBe('ruok is not executed because it is not in the whitelist.\n');
    expect(run('ruok', {}, [])).toBe('ruok is not executed because it is not in the whitelist.\n');
    proves('CF-20');
  });

  test('returns null for an unknown command, even a whitelisted one', () => {
    expect(run('what', {}, ['*', 'what'])).toBeNull();
    expect(run('RUOK')).toBeNull();
    expect(run('')).toBeNull();
  });

  test('accepts a table with additional commands', () => {
    const mode: FourLetterWord = (server) => server?.chain.mode ?? 'none';
    const words = new Map([...createFourLetterWords(), ['mode', mode]]);
    expect(runFourLetterWord(words, ['mode'], 'mode', monitored())).toBe('standalone');
    expect(runFourLetterWord(words, ['mode'], 'mode', null)).toBe('none');
  });

  test('srvr rounds the minimum latency down and the maximum up', () => {
    const stats = statsOf(0.6, 1.2, 2.3);
    stats.packetsReceived = 12;
    stats.packetsSent = 11;
    const tree = DataTree.fresh({ extendedTypes: false });
    tree.lastProcessedZxid = zxid(0x1_0000_000an);
    expect(run('srvr', { stats, outstanding: 3, tree })).toBe(
      `Zookeeper version: ${FULL_VERSION}\nLatency min/avg/max: 0/1.3667/3\nReceived: 12\nSent: 11\nConnections: 0\n` +
        'Outstanding: 3\nZxid: 0x10000000a\nMode: standalone\nNode count: 5\n',
    );
  });

  test('srvr shows zero latency before the first request, and always a decimal in the average', () => {
    expect(run('srvr')).toContain('\nLatency min/avg/max: 0/0.0/0\n');
    expect(run('srvr', { stats: statsOf(2) })).toContain('\nLatency min/avg/max: 2/2.0/2\n');
  });

  test('stat also lists the connections', () => {
    const numbers = String(run('srvr'))
      .split('\n')
      .slice(1)
      .join('\n')
      .replace('Connections: 0', 'Connections: 3') as string;
    const connections = [
      connection(),
      connection({ remote: { host: '10.0.0.2', port: 2000 }, isReading: false }),
      connection({ remote: { host: '::1', port: 3000 }, output: { unsentBytes: 1 } }),
    ];
    expect(run('stat', { cnxns: cnxnsOf(connections) })).toBe(
      `Zookeeper version: ${FULL_VERSION}\nClients:\n` +
        ' /10.0.0.1:1000[1](queued=1,recved=5,sent=4)\n' +
        ' /10.0.0.2:2000[0](queued=1,recved=5,sent=4)\n' +
        ` /[0:0:0:0:0:0:0:1]:3000[5](queued=1,recved=5,sent=4)\n\n${numbers}`,
    );
  });

  test('srvr, stat, conf and mntr include the lines specific to the server’s role', async () => {
    const report = {
      statistics: ['Proposal sizes last/min/max: 48/32/129'],
      configuration: ['initLimit=10', 'membership: ', 'server.1=a:2888:3888:participant'],
      metrics: new Map([['synced_followers', 2]]),
    };
    const leader = { chain: { ...chainOf('leader'), report }, serverId: 3n };
    for (const word of ['srvr', 'stat']) {
      expect(run(word, leader)).toMatch(/\nMode: leader\nNode count: 5\nProposal sizes last\/min\/max: 48\/32\/129\n$/);
    }
    expect(run('mntr', leader)).toContain('\nzk_server_state\tleader\nzk_synced_followers\t2\nzk_avg_latency\t0.0\n');
    world.disk.makeDirectories('/data/version-2');
    expect(await run('conf', leader)).toMatch(
      /^clientPort=2181\n[\s\S]*\nserverId=3\ninitLimit=10\nmembership: \nserver\.1=a:2888:3888:participant$/,
    );
  });

  test('isro and srvr report read-only mode', () => {
    expect(run('isro', { isReadOnly: true })).toBe('ro');
    expect(run('srvr', { isReadOnly: true, chain: chainOf('read-only') })).toMatch(
      /^.*\nREAD-ONLY mode; serving only read-only clients\nLatency/,
    );
  });

  test('only ruok, envi, isro, gtmk and stmk work while the server is not serving', () => {
    const words = createFourLetterWords();
    const answers = [...words.keys()].map((word) => [word, runFourLetterWord(words, ['*'], word, null)]);
    const others = answers.filter(
      ([, text]) => !String(text).startsWith('This ZooKeeper instance is not currently serving'),
    );
    expect(others).toEqual([
      ['ruok', 'imok'],
      ['envi', `Environment:\nzookeeper.version=${FULL_VERSION}\n`],
      ['isro', 'null'],
      ['gtmk', '306'],
      ['stmk', '306'],
    ]);
    expect(answers).toHaveLength(18);
  });

  /** A session with an ephemeral node and a watch at each path. */
  function withPaths(paths: readonly string[]): Partial<MonitoredServer> {
    const { tree, watches } = monitored();
    const watchers = new Map([[connection(), 1]]);
    Object.assign(tree, { ephemeralOwners: () => [1n], ephemerals: () => paths });
    watches.data.entries = () => paths.map((path) => [path, watchers]);
    return { tree, watches };
  }

  test.each(['dump', 'wchc', 'wchp'])('%s lists more paths than a call can have arguments', (word) => {
    const paths = Array.from({ length: 150_000 }, (_, i) => `/w${i}`);
    expect(textOf(run(word, withPaths(paths))).match(/\/w\d+$/gm)?.length).toBe(paths.length);
  });

  test.each(['dump', 'wchc', 'wchp'])('%s escapes control characters in a path', (word) => {
    expect(textOf(run(word, withPaths(['/a\n\t0x1\x1b[2J'])))).toContain('/a\\x0a\\x090x1\\x1b[2J\n');
  });

  test('dump has Java’s IPv6 addresses and the local time', () => {
    const server = monitored({ cnxns: cnxnsOf([connection({ remote: { host: 'fd00::1', port: 1000 } })]) });
    const dump = createFourLetterWords({ timeZone: () => 'Pacific/Honolulu' }).get('dump');
    expect(dump?.(server)).toMatch(/ HST \d{4}:\n\tip: \/\[fd00:0:0:0:0:0:0:1\]:1000 /);
  });

  test('envi lists the environment properties in order', () => {
    const environment = new Map([
      ['host.name', 'here'],
      ['user.dir', '/srv/a=b'],
    ]);
    expect(runFourLetterWord(createFourLetterWords({ environment: () => environment }), ['*'], 'envi', null)).toBe(
      `Environment:\nzookeeper.version=${FULL_VERSION}\nhost.name=here\nuser.dir=/srv/a=b\n`,
    );
  });
});

/** Removes the interest ops. Apache clears them while a thread is handling the connection, even after the reply. */
const withoutInterest = (line: string) => line.replace(/\[\d\]/, '');

describeServers('a four-letter word on a connection', (server) => {
  const running = useSharedServer(server);

  /** Sends the bytes and returns everything received until the server closes the connection. */
  async function replyTo(bytes: string | Buffer): Promise<string> {
    using connection = await connectRaw(running.port);
    connection.sendBytes(Buffer.from(bytes));
    return (await connection.receiveRemaining()).toString();
  }

  /** A round trip on another connection, by the end of which the server has read the bytes sent earlier. */
  const untilRead = () => sendFourLetterWord(running.port, 'ruok');

  test('is answered, and then the connection is closed', async () => {
    expect(await replyTo('ruok')).toBe('imok');
    proves('FL-09', 'FR-01');
  });

  test('may be followed by a newline or other bytes', async () => {
    expect(await replyTo('ruok\r\n')).toBe('imok');
    expect(await replyTo('ruok\n')).toBe('imok');
    expect(await replyTo('ruokruok')).toBe('imok');
    expect(await replyTo(`ruok${'x'.repeat(100_000)}`)).toBe('imok');
  });

  test('may be split across several packets', async () => {
    using connection = await connectRaw(running.port);
    for (const chunk of ['r', 'uo', 'k']) {
      connection.sendBytes(Buffer.from(chunk));
      await untilRead();
    }
    expect((await connection.receiveRemaining()).toString()).toBe('imok');
  });

  test('closes the connection without a reply if it is unknown', async () => {
    expect(await replyTo('what')).toBe('');
    expect(await replyTo('RUOK')).toBe('');
    // Telnet sends these bytes for Ctrl-C.
    expect(await replyTo(Buffer.from([0xff, 0xf4, 0xff, 0xfd]))).toBe('');
    proves('FL-18');
  });

  test('is parsed as an oversized frame length after the handshake', async () => {
    using session = await openSession(running.port);
    session.connection.sendBytes(Buffer.from('ruok'));
    expect((await session.connection.receiveRemaining()).toString()).toBe('');
    proves('FR-01', 'FR-02');
  });

  test('counts as one packet received and one sent', async () => {
    const countsOf = (text: string) => [/Received: (\d+)/, /Sent: (\d+)/].map((line) => Number(line.exec(text)?.[1]));
    const before = countsOf(await replyTo('srvr'));
    const after = countsOf(await replyTo('srvr'));
    expect(after.map((count, i) => count - (before[i] as number))).toEqual([1, 1]);
  });

  test('stat lists each connection’s packet counts, and no read interest for its own', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/counted');
    await session.call('ping', null);
    const connections = async () => {
      const lines = (await replyTo('stat')).split('\n').filter((line) => line.startsWith(' /'));
      return lines.map((line) => line.replace(/127\.0\.0\.1:\d+/, 'client')).sort();
    };
    // Apache's server counts a reply only after sending it, so poll.
    await expect
      .poll(async () => (await connections()).map(withoutInterest), { timeout: HANG_TIMEOUT_MS })
      .toEqual([' /client(queued=0,recved=1,sent=0)', ' /client(queued=0,recved=3,sent=3)']);
    if (server.name === 'zoowalk')
      expect((await connections()).map((line) => line.slice(0, 11))).toEqual([' /client[0]', ' /client[1]']);
    proves('FL-11');
  });
});

describeServers('the whitelist', (server) => {
  const running = useSharedServer(server, { config: { '4lw.commands.whitelist': 'ruok, envi' } });

  test('allows the listed commands, and always srvr', async () => {
    expect(await sendFourLetterWord(running.port, 'ruok')).toBe('imok');
    expect(await sendFourLetterWord(running.port, 'envi')).toMatch(/^Environment:\n/);
    expect(await sendFourLetterWord(running.port, 'srvr')).toMatch(/^Zookeeper version: /);
    expect(await sendFourLetterWord(running.port, 'stat')).toBe(
      'stat is not executed because it is not in the whitelist.\n',
    );
    proves('CF-20');
  });
});

describeWithPeers([peers.apacheServer], "compared with Apache's server", () => {
  const words = ['envi', 'stat', 'srvr', 'ruok'] as const;
  type Answers = Record<(typeof words)[number], string>;
  let ourReplies: Answers;
  let apacheReplies: Answers;
  beforeAll(async () => {
    [ourReplies, apacheReplies] = await Promise.all([answersOf(startZoowalkProcess), answersOf(startApacheServer)]);
  });

  /** Starts a server, runs a fixed workload, and returns its replies. */
  async function answersOf(start: typeof startZoowalkProcess | typeof startApacheServer): Promise<Answers> {
    await using running = await start();
    using session = await openSession(running.port);
    await createNode(session, '/same');
    // Apache's server counts a reply only after it has sent it.
    await eventually('both replies are counted', async () =>
      (await sendFourLetterWord(running.port, 'stat')).includes('sent=2)'),
    );
    const answers: Partial<Answers> = {};
    for (const word of words) answers[word] = await sendFourLetterWord(running.port, word);
    return answers as Answers;
  }

  test('envi has the same keys in the same order, except for the JVM’s', () => {
    const keysOf = (text: string) => text.split('\n').map((line) => line.replace(/=.*/, ''));
    const ourKeys = keysOf(ourReplies.envi);
    const apacheKeys = keysOf(apacheReplies.envi);
    expect(ourKeys.filter((key) => !apacheKeys.includes(key))).toEqual(['node.version', 'os.tmpdir']);
    expect(apacheKeys.filter((key) => !ourKeys.includes(key))).toEqual([
      'java.version',
      'java.vendor',
      'java.home',
      'java.class.path',
      'java.library.path',
      'java.io.tmpdir',
      'java.compiler',
      // The JVM's heap limit. Our memory properties describe the whole machine.
    ]);
    const inBoth = apacheKeys.filter((key) => ourKeys.includes(key));
    expect(inBoth).toHaveLength(13);
    expect(ourKeys.filter((key) => apacheKeys.includes(key))).toEqual(inBoth);
    proves('FL-06');
  });

  test('envi values have the same format', () => {
    const values = [
      /^zookeeper\.version=\d+\.\d+\.\d+-\S/m,
      /^host\.name=\S+$/m,
      /^user\.dir=\/\S+$/m,
      /^os\.memory\.free=\d+MB$/m,
      /^os\.memory\.total=\d+MB$/m,
    ];
    for (const value of values) {
      expect(ourReplies.envi).toMatch(value);
      expect(apacheReplies.envi).toMatch(value);
    }
  });

  /** Removes the values that differ between runs, and sorts the connections. */
  function normalize(text: string): string[] {
    const lines = text
      .replace(/^Zookeeper version: \d+\.\d+\.\d+-.*$/m, 'Zookeeper version')
      .replace(/^Latency min\/avg\/max: \d+\/\d+\.\d+\/\d+$/m, 'Latency')
      // Apache's counts include the polling while it started.
      .replace(/^(Received|Sent): \d+$/gm, '$1')
      .replace(/^ \/127\.0\.0\.1:\d+/gm, ' /client')
      .split('\n');
    const isConnection = (line: string) => line.startsWith(' /');
    return [...lines.filter((line) => !isConnection(line)), ...lines.filter(isConnection).map(withoutInterest).sort()];
  }

  test.each(words.slice(1))('%s has the same lines', (word) => {
    expect(normalize(ourReplies[word])).toEqual(normalize(apacheReplies[word]));
  });

  test('srvr has one line per statistic', () => {
    expect(normalize(ourReplies.srvr)).toEqual([
      'Zookeeper version',
      'Latency',
      'Received',
      'Sent',
      'Connections: 2',
      'Outstanding: 0',
      'Zxid: 0x2',
      'Mode: standalone',
      'Node count: 6',
      '',
    ]);
    proves('FL-10');
  });
});
