import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { Disk } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { formatSettingsHelp } from '#07-standalone-startup/config/settings-help.js';
import {
  type Configuration,
  type PeerConfiguration,
  readConfiguration,
} from '#08-cluster-startup/config/configuration.js';
import { PEER_SETTINGS, peerConfig, peerSettings } from '#08-cluster-startup/config/peer-config.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

type Files = Readonly<Record<string, string>>;

const BASE = 'dataDir=/data\nclientPort=2181\n';
const LIMITS = `${BASE}initLimit=10\nsyncLimit=5\n`;
const THREE = 'server.1=zoo1:2888:3888\nserver.2=zoo2:2888:3888\nserver.3=zoo3:2888:3888\n';
/** Lines 1 to 7 of the file. */
const ENSEMBLE = LIMITS + THREE;

function diskWith(files: Files): Disk {
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  for (const [path, text] of Object.entries(files)) {
    disk.makeDirectories(path.slice(0, path.lastIndexOf('/')) || '/');
    const file = disk.open(path, 'create');
    file.writeNow(Buffer.from(text, 'latin1'), 0);
    file.close();
  }
  return disk;
}

function read(text: string, files: Files = { '/data/myid': '1\n' }, properties: Files = {}): Configuration {
  const absolutePath = (path: string): string => (path.startsWith('/') ? path : `/here/${path}`);
  return readConfiguration({ file: { name: 'zoo.cfg', text }, properties }, { disk: diskWith(files), absolutePath });
}

function peerOf(text: string, files?: Files): PeerConfiguration {
  const configuration = read(text, files);
  if (configuration.kind !== 'peer') throw new Error('expected a peer configuration');
  return configuration;
}

function standaloneOf(lines: string): { clientPort: number; clientPortAddress: string } {
  const { kind, server } = read(lines, {});
  expect(kind).toBe('standalone');
  return server;
}

/** Returns the error message and asserts that it is a single line. */
function errorOf(text: string, files?: Files): string {
  try {
    read(text, files);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    expect(error.message).toMatch(/^[^\p{Cc}]+$/u);
    return error.message;
  }
  throw new Error('expected a ConfigError');
}

describe('a standalone server', () => {
  test('has at most one server line', () => {
    expect(standaloneOf(BASE)).toMatchObject({ clientPort: 2181 });
    expect(standaloneOf(`${BASE}server.1=localhost:2888:3888`)).toMatchObject({
      clientPort: 2181,
      clientPortAddress: '',
    });
    expect(standaloneOf(`${BASE}server.1=[::1]:2888:3888:PARTICIPANT`).clientPort).toBe(2181);
    proves('RC-04');
  });

  test('can take its client address from the server line', () => {
    const clientAddressOf = (line: string) => {
      const { clientPort, clientPortAddress } = standaloneOf(`dataDir=/data\n${line}\n`);
      return `${clientPortAddress}|${clientPort}`;
    };
    expect(clientAddressOf('server.1=localhost:2888:3888;2182')).toBe('|2182');
    expect(clientAddressOf('server.1=localhost:2888:3888:participant;0.0.0.0:2182')).toBe('|2182');
    expect(clientAddressOf('server.1=localhost:2888:3888;[::]:2182')).toBe('|2182');
    expect(clientAddressOf('server.1=localhost:2888:3888;127.0.0.1:2182')).toBe('127.0.0.1|2182');
    expect(clientAddressOf('server.1=localhost:2888:3888;[::1]:2182')).toBe('0:0:0:0:0:0:0:1|2182');
    expect(clientAddressOf('clientPort=2182\nserver.1=localhost:2888:3888;2182')).toBe('|2182');
  });

  test('rejects a clientPort or clientPortAddress that contradicts the server line', () => {
    expect(errorOf(`${BASE}server.1=h:2888:3888;2182`)).toBe(
      'zoo.cfg, line 2: clientPort is "2181", but must be 2182 to match the server line; or remove one of the two',
    );
    expect(errorOf(`${BASE}clientPortAddress=127.0.0.1\nserver.1=h:2888:3888;2181`)).toContain(
      'must be 0.0.0.0 to match',
    );
    const withBothAddresses = (address: string, line: string) =>
      `${BASE}clientPortAddress=${address}\nserver.1=h:2888:3888;${line}:2181`;
    expect(errorOf(withBothAddresses('127.0.0.1', '127.0.0.2'))).toContain('must be 127.0.0.2 to match');
    expect(errorOf(withBothAddresses('localhost', '0.0.0.0'))).toContain('must be 0.0.0.0 to match');
    // The same address in another notation is accepted, and so is a host name, which may resolve to it.
    expect(standaloneOf(withBothAddresses('::1', '[::1]')).clientPortAddress).toBe('0:0:0:0:0:0:0:1');
    expect(standaloneOf(withBothAddresses('127.0.0.1', 'localhost')).clientPortAddress).toBe('localhost');
    proves('CF-03');
  });

  test('ignores ensemble settings without a warning', () => {
    const { warnings } = read(`${ENSEMBLE.replace(/server\.[23].*\n/g, '')}peerType=observer\n`, {});
    expect(warnings).toEqual([]);
  });

  test.each([
    ['server.1=h:1:2:observer', 'line 3: server.1 is an observer, but there is no participant to observe'],
    ['server.1=h:1:2\nserver.2=i:1:2:observer', 'line 4: server.2 is an observer, but the only participant would run'],
    ['standaloneEnabled=false', 'line 3: standaloneEnabled is false, but no server.N is a participant'],
  ])('rejects %j, which is valid neither standalone nor in an ensemble', (lines, message) => {
    expect(errorOf(BASE + lines)).toContain(`zoo.cfg, ${message}`);
    proves('RC-04');
  });
});

describe('a member of an ensemble', () => {
  test('reads its ID, the members and the tick limits', () => {
    const { peer, myId, quorum, lastSeenQuorum, server, warnings } = peerOf(ENSEMBLE, { '/data/myid': '2' });
    expect(myId).toBe(2n);
    expect([...quorum.votingMembers.keys()]).toEqual([1n, 2n, 3n]);
    expect(lastSeenQuorum).toBeNull();
    expect(peer).toMatchObject({ initLimitTicks: 10, syncLimitTicks: 5, connectToLearnerMasterLimitTicks: 10 });
    expect(server).toMatchObject({ clientPort: 2181, dataDir: '/data' });
    expect(warnings).toEqual([]);
    proves('CF-05', 'CF-06', 'CF-07', 'CF-08', 'RC-04');
  });

  test('can be the only member', () => {
    const { quorum } = peerOf(`${LIMITS}standaloneEnabled=false\nserver.1=zoo1:2888:3888`);
    expect(quorum.containsQuorum(new Set([serverId(1n)]))).toBe(true);
    proves('CF-18', 'RC-04');
  });

  test('takes its client address from its own server line', () => {
    const lines = `dataDir=/data\ninitLimit=1\nsyncLimit=1\nserver.1=a:1:2;2181\nserver.2=b:1:2;10.0.0.2:2182\n`;
    expect(peerOf(lines).server).toMatchObject({ clientPort: 2181, clientPortAddress: '' });
    expect(peerOf(lines, { '/data/myid': '2' }).server).toMatchObject({
      clientPort: 2182,
      clientPortAddress: '10.0.0.2',
    });
    expect(errorOf(`${lines}clientPort=2181\n`, { '/data/myid': '2' })).toContain(
      'line 6: clientPort is "2181", but must be 2182',
    );
    proves('CF-03');
  });

  test('supports groups and weights, or an oracle', () => {
    const { quorum } = peerOf(`${ENSEMBLE}group.1=1:2\ngroup.2=3\nweight.1=2`);
    expect(quorum).toBeInstanceOf(QuorumHierarchical);
    expect(quorum.weightOf(serverId(1n))).toBe(2);
    const two = `${LIMITS}oraclePath=oracle\nserver.1=a:1:2\nserver.2=b:1:2`;
    const isQuorumAlone = (files: Files): boolean => {
      const { quorum } = peerOf(two, { '/data/myid': '1', ...files });
      expect(quorum).toBeInstanceOf(QuorumOracleMaj);
      return quorum.containsQuorum(new Set([serverId(1n)]));
    };
    expect(isQuorumAlone({ '/here/oracle': '1\n' })).toBe(true);
    expect(isQuorumAlone({ '/here/oracle': '0' })).toBe(false);
    expect(isQuorumAlone({ '/here/oracle': '' })).toBe(false);
    expect(isQuorumAlone({})).toBe(false);
    proves('EL-19', 'EL-20', 'RC-03');
  });

  test.each([1n, 2n])('lets the oracle complete only a quorum that contains the server in myid, %s', (myId) => {
    const two = `${LIMITS}oraclePath=oracle\nserver.1=a:1:2\nserver.2=b:1:2`;
    const { quorum } = peerOf(two, { '/data/myid': `${myId}`, '/here/oracle': '1' });
    expect([1n, 2n].filter((id) => quorum.containsQuorum(new Set([serverId(id)])))).toEqual([myId]);
  });

  test('reads every peer setting', () => {
    const lines =
      'connectToLearnerMasterLimit=3\nreconfigEnabled=true\nelectionAlg=3\nquorumListenOnAllIPs=true\n' +
      'electionPortBindRetry=0\ncnxTimeout=7000\nquorumCnxnTimeoutMs=900\nmultiAddress.enabled=true\n' +
      'multiAddress.reachabilityCheckEnabled=false\nmultiAddress.reachabilityCheckTimeoutMs=50\n' +
      'fastleader.minNotificationInterval=10\nfastleader.maxNotificationInterval=100\nobserver.election.DelayMs=0\n' +
      'localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true\ndb.autocreate=false\n' +
      'observer.reconnectDelayMs=300\nobserverMasterPort=2191\nobserverMaster.sizeLimit=1000000\nsyncEnabled=false\n' +
      'leader.maxConcurrentSnapSyncs=2\nleader.maxConcurrentDiffSyncs=20\nleader.maxTimeToWaitForEpoch=2000\n' +
      // These are accepted because they describe what Zoowalk always does.
      'learner.asyncSending=true\nlearner.closeSocketAsync=true\nleader.closeSocketAsync=true\n';
    const { peer, warnings } = peerOf(ENSEMBLE + lines);
    expect(peer).toEqual({
      initLimitTicks: 10,
      syncLimitTicks: 5,
      sslQuorum: false,
      portUnification: false,
      connectToLearnerMasterLimitTicks: 3,
      dynamicConfigFile: '',
      autocreateDb: false,
      standaloneEnabled: true,
      reconfigEnabled: true,
      peerType: 'participant',
      electionAlg: 3,
      quorumListenOnAllIps: true,
      electionPortBindRetry: 0,
      connectionTimeoutMs: 7000,
      quorumConnectionTimeoutMs: 900,
      tcpKeepAlive: false,
      quorumSaslEnabled: false,
      quorumLearnerRequiresSasl: false,
      quorumServerRequiresSasl: false,
      quorumLearnerLoginContext: 'QuorumLearner',
      quorumServerLoginContext: 'QuorumServer',
      multiAddressEnabled: true,
      multiAddressReachabilityCheckEnabled: false,
      multiAddressReachabilityCheckTimeoutMs: 50,
      minNotificationIntervalMs: 10,
      maxNotificationIntervalMs: 100,
      observerElectionDelayMs: 0,
      observerReconnectDelayMs: 300,
      observerMasterPort: 2191,
      observerSizeLimitBytes: 1_000_000,
      maxConcurrentSnapSyncs: 2,
      maxConcurrentDiffSyncs: 20,
      maxTimeToWaitForEpochMs: 2000,
      syncEnabled: false,
      oraclePath: '',
      localSessionsEnabled: true,
      localSessionsUpgradingEnabled: true,
    });
    expect(warnings).toEqual([]);
    proves('CF-17', 'CF-29', 'CF-38', 'CF-39', 'CF-66');
  });

  test("has Apache ZooKeeper's defaults", () => {
    expect(peerConfig({ initLimitTicks: 4 })).toMatchObject({
      connectToLearnerMasterLimitTicks: 4,
      quorumListenOnAllIps: false,
      electionPortBindRetry: 3,
      connectionTimeoutMs: 5000,
      quorumConnectionTimeoutMs: -1,
      multiAddressEnabled: false,
      multiAddressReachabilityCheckEnabled: true,
      multiAddressReachabilityCheckTimeoutMs: 1000,
      maxConcurrentSnapSyncs: 10,
      maxConcurrentDiffSyncs: 100,
      maxTimeToWaitForEpochMs: -1,
      minNotificationIntervalMs: 200,
      maxNotificationIntervalMs: 60_000,
      observerElectionDelayMs: 200,
      observerReconnectDelayMs: 0,
      observerMasterPort: 0,
      syncEnabled: true,
      autocreateDb: true,
      reconfigEnabled: false,
      standaloneEnabled: true,
      localSessionsEnabled: false,
    });
    proves('CF-36', 'CF-37', 'CF-38', 'CF-40', 'CF-58', 'CF-60', 'CF-61');
  });
});

describe('the myid file', () => {
  const myId = (files: Files): string => errorOf(ENSEMBLE, files);

  test('is required', () => {
    expect(myId({})).toBe("/data/myid is missing: create it with this server's ID, such as 1 for server.1");
    expect(errorOf(ENSEMBLE.replace('/data', 'data'), {})).toContain('/here/data/myid is missing');
    proves('CF-08');
  });

  test.each(['', 'one', '-1', '1.0', '0x1', '1 2', '9223372036854775807'])('%j is not a valid server ID', (text) => {
    expect(myId({ '/data/myid': text })).toBe(
      `/data/myid, line 1 is "${text}", but must be an integer from 0 to 9223372036854775806`,
    );
    proves('CF-08');
  });

  test.each(['utf8', 'utf16le'] as const)('may be %s with a byte order mark', (encoding) => {
    const bytes = Buffer.from('\ufeff2\r\n', encoding);
    expect(peerOf(ENSEMBLE, { '/data/myid': bytes.toString('latin1') }).myId).toBe(2n);
  });

  test('must match a server line', () => {
    expect(myId({ '/data/myid': '4\n' })).toBe(
      '/data/myid, line 1 is "4", but zoo.cfg has no server.4; it has server.1, server.2, server.3',
    );
  });

  test('is read from its first line, ignoring whitespace', () => {
    expect(peerOf(ENSEMBLE, { '/data/myid': ' 3 \r\nzoo3\n' }).myId).toBe(3n);
  });

  test('may exceed 254 only without extended types', () => {
    const lines = `${ENSEMBLE}server.255=h:1:2\n`;
    expect(peerOf(lines, { '/data/myid': '255' }).myId).toBe(255n);
    expect(errorOf(`${lines}extendedTypesEnabled=true`, { '/data/myid': '255' })).toBe(
      '/data/myid, line 1 is 255, but must be at most 254 with extendedTypesEnabled=true',
    );
    proves('PE-05');
  });
});

describe('a dynamic configuration file', () => {
  const lines = `${LIMITS}dynamicConfigFile=zoo.cfg.dynamic.1f0000002a\n`;
  const files = { '/data/myid': '1', '/here/zoo.cfg.dynamic.1f0000002a': THREE };

  test('lists the servers and has the version as the suffix of its name', () => {
    const { quorum, warnings } = peerOf(lines, files);
    expect(quorum.allMembers.size).toBe(3);
    expect(quorum.version).toBe(0x1f_0000_002an);
    expect(warnings).toEqual([]);
    const unnumbered = peerOf(lines.replace('.1f0000002a', ''), { '/data/myid': '1', '/here/zoo.cfg.dynamic': THREE });
    expect(unnumbered.quorum.version).toBe(0n);
    proves('CF-16', 'RC-03', 'FI-2');
  });

  test('has the last proposed configuration next to it', () => {
    const next = `${THREE}server.4=zoo4:2888:3888\nversion=200000001`;
    const { lastSeenQuorum } = peerOf(`${lines}reconfigEnabled=true`, { ...files, '/here/zoo.cfg.dynamic.next': next });
    expect(lastSeenQuorum?.version).toBe(0x2_0000_0001n);
    expect(lastSeenQuorum?.allMembers.size).toBe(4);
    proves('RC-03', 'FI-2');
  });

  test('must exist', () => {
    expect(errorOf(lines, { '/data/myid': '1' })).toBe(
      'zoo.cfg, line 5: dynamicConfigFile is "zoo.cfg.dynamic.1f0000002a", but there is no such file',
    );
  });

  test.each(['server.9=h:1:2', 'group.1=1', 'weight.1=1'])('rules out %s in zoo.cfg', (line) => {
    expect(errorOf(`${lines}${line}\n`, files)).toContain(`line 6: ${line.split('=')[0]} is not allowed here`);
    proves('CF-16');
  });

  test.each([
    ['version=5', 'line 4: version is not allowed here'],
    ['clientPort=2181', 'line 4: clientPort is not allowed here'],
    ['server.4=h', 'line 4: server.4 is "h", but must be'],
  ])('must not contain %s', (line, message) => {
    const dynamic = { ...files, '/here/zoo.cfg.dynamic.1f0000002a': `${THREE}${line}\n` };
    expect(errorOf(lines, dynamic)).toContain(`/here/zoo.cfg.dynamic.1f0000002a, ${message}`);
    proves('RC-03');
  });
});

describe('an ensemble configuration is rejected', () => {
  test.each([
    ['initLimit', 'Ticks allowed for a follower to connect to a new leader and sync with it'],
    ['syncLimit', 'Ticks that a follower and its leader wait for each other before they time out'],
  ])('without %s', (key, doc) => {
    expect(errorOf(ENSEMBLE.replace(new RegExp(`${key}=.*\n`), ''))).toBe(
      `zoo.cfg: ${key} is not set, but is required in an ensemble (${doc})`,
    );
    expect(errorOf(ENSEMBLE.replace(new RegExp(`${key}=.*`), `${key}=0`))).toMatch(
      `${key} is "0", but must be at least 1 in an ensemble`,
    );
    proves(key === 'initLimit' ? 'CF-05' : 'CF-06');
  });

  test.each([
    ['electionAlg=0', 'electionAlg is "0", but must be 3 (fast leader election), the only supported algorithm'],
    ['electionAlg=1', 'but must be 3'],
    ['electionAlg=2', 'but must be 3'],
    ['peerType=witness', 'peerType is "witness", but must be participant or observer'],
    ['standaloneEnabled=maybe', 'standaloneEnabled is "maybe", but must be true or false'],
    ['quorumListenOnAllIPs=yes', 'quorumListenOnAllIPs is "yes", but must be true or false'],
    ['initLimit=10s', 'initLimit is "10s", but must be an integer, at most 2147483647'],
    ['sslQuorum=true', 'sslQuorum is set, but ssl.quorum.keyStore.location is not: set it to a file with'],
    ['quorum.auth.enableSasl=true', 'is true, but -Djava.security.auth.login.config is not set to a JAAS file'],
    ['quorum.auth.serverRequireSasl=true', 'is true, but quorum.auth.enableSasl is not; set it to true as well'],
    ['quorum.auth.learnerRequireSasl=true', 'is true, but quorum.auth.enableSasl is not; set it to true as well'],
    ['server.3=zoo3:2888', 'server.3 is "zoo3:2888", but must be host:port:port'],
    ['server.3=zoo3:2888:3888|zoo3b:2888:3888', 'has several addresses, but multiAddress.enabled is not set to true'],
  ])('with %s', (line, message) => {
    expect(errorOf(`${ENSEMBLE}${line}\n`)).toContain(`zoo.cfg, line 8: ${line.split('=')[0]}`);
    expect(errorOf(`${ENSEMBLE}${line}\n`)).toContain(message);
    if (line.startsWith('electionAlg')) proves('EL-15');
    if (line.startsWith('peerType')) proves('CF-15');
  });
});

describe('SASL between servers', () => {
  const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
  const lines = (...keys: string[]): string => `${ENSEMBLE}${keys.map((key) => `quorum.auth.${key}=true\n`).join('')}`;
  const readWith = (text: string, jaas: string): Configuration =>
    read(text, { '/data/myid': '1', '/jaas.conf': jaas }, { 'java.security.auth.login.config': '/jaas.conf' });
  const learner = `QuorumLearner { ${MODULE} username="zoo" password="secret"; };`;
  const server = `QuorumServer { ${MODULE} user_zoo="secret"; };`;

  test('reads the passwords from two sections of a JAAS file', () => {
    const all = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'];
    expect(readWith(lines(...all), learner + server)).toMatchObject({
      quorumSasl: { credentials: { username: 'zoo' }, users: new Map([['zoo', 'secret']]), isRequired: true },
      warnings: [],
    });
    expect(readWith(`${lines(...all)}cnxTimeout=10\nquorumCnxnTimeoutMs=900\n`, learner + server)).toMatchObject({
      quorumSasl: { timeoutMs: 910 },
    });
    expect(readWith(lines('enableSasl'), learner + server)).toMatchObject({
      quorumSasl: { credentials: null, isRequired: false },
    });
    expect(peerOf(ENSEMBLE).quorumSasl).toBeNull();
  });

  test('rejects a missing section, and serverRequireSasl without learnerRequireSasl', () => {
    expect(() => readWith(lines('enableSasl'), server)).toThrow(
      '/jaas.conf has no section QuorumLearner with username="…" and password="…"',
    );
    expect(() => readWith(lines('enableSasl'), learner)).toThrow('no section QuorumServer with user_NAME="password"');
    expect(() => readWith(lines('enableSasl', 'serverRequireSasl'), learner + server)).toThrow(
      'quorum.auth.serverRequireSasl is true, but quorum.auth.learnerRequireSasl is not; set it to true as well',
    );
    proves('QS-5');
  });
});

describe('an ensemble configuration causes a warning', () => {
  const warningsOf = (text: string, files?: Files) => peerOf(text, files).warnings;

  test('when it tolerates no failure or has an even number of voters', () => {
    expect(warningsOf(`${LIMITS}server.1=a:1:2\nserver.2=b:1:2`)).toEqual([
      'zoo.cfg: with these 2 voting servers no failure is tolerated; use at least 3 to tolerate one',
    ]);
    expect(warningsOf(`${ENSEMBLE}server.4=d:1:2`)).toEqual([
      'zoo.cfg: 4 voting servers tolerate no more failures than 3',
    ]);
    expect(warningsOf(`${ENSEMBLE}server.4=d:1:2:observer`)).toEqual([]);
    expect(warningsOf(`${ENSEMBLE}group.1=1:2\ngroup.2=3`)).toEqual([
      'zoo.cfg: with these 3 voting servers no failure is tolerated',
    ]);
    proves('PE-04');
  });

  test('when peerType and the server line differ', () => {
    const lines = `${ENSEMBLE}server.4=d:1:2:observer\n`;
    expect(warningsOf(`${lines}peerType=observer`)).toEqual([
      'zoo.cfg, line 9: peerType is observer, but the server.1 line declares a participant and takes precedence',
    ]);
    expect(warningsOf(lines, { '/data/myid': '4' })).toEqual([
      'zoo.cfg: peerType is not set, but the server.4 line declares an observer and takes precedence',
    ]);
    expect(warningsOf(`${lines}peerType=OBSERVER`, { '/data/myid': '4' })).toEqual([]);
    proves('CF-15', 'PE-03');
  });

  test('when two servers share an address', () => {
    expect(warningsOf(`${LIMITS}${THREE.replace('zoo3', 'zoo2')}`)).toEqual([
      'zoo.cfg: server.2 and server.3 both have the address zoo2:2888',
      'zoo.cfg: server.2 and server.3 both have the address zoo2:3888',
    ]);
  });

  test('when it has an ensemble setting that Zoowalk does not implement', () => {
    expect(warningsOf(`${ENSEMBLE}leaderServes=no\n`)).toEqual([
      'zoo.cfg, line 8: leaderServes has no effect: unknown or unsupported key',
    ]);
  });
});

describe('the settings of a peer', () => {
  test.each(Object.entries(PEER_SETTINGS))('%s has a valid default', (_, setting) => {
    expect(setting.type.parse(setting.default ?? '')).toBeDefined();
  });

  test('appear in the list of keys, which fits in 80 columns', () => {
    const list = formatSettingsHelp(peerSettings());
    expect(list).toContain('\ninitLimit=0\n    Ticks allowed for a follower');
    expect(list.split('\n').filter((line) => line.length > 80)).toEqual([]);
  });
});
