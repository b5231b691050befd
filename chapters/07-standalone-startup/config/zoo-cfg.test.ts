import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import {
  type ConfigSources,
  decodeConfigFile,
  readConfigEntries,
} from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { readServerConfig } from '#07-standalone-startup/config/zoo-cfg.js';
import { proves } from '#tests/harness/proves.js';

type Properties = Readonly<Record<string, string>>;

const readConfig = (sources: ConfigSources) => readServerConfig(readConfigEntries(sources));
const BASE = 'dataDir=/data\nclientPort=2181\n';
const read = (text: string, properties: Properties = {}) => readConfig({ file: { name: 'zoo.cfg', text }, properties });
/** Parses the given lines after `dataDir` and `clientPort`, which are lines 1 and 2. */
const configOf = (lines: string, properties: Properties = {}): ServerConfig => read(BASE + lines, properties).config;
const warningsOf = (lines: string, properties: Properties = {}) => read(BASE + lines, properties).warnings;

/** Returns the ConfigError's message, and checks that it is a single line. */
function errorOf(text: string, properties: Properties = {}): string {
  try {
    read(text, properties);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    expect(error.message).toMatch(/^[^\p{Cc}]+$/u);
    return error.message;
  }
  throw new Error('expected a ConfigError, but the configuration was accepted');
}

describe('reading zoo.cfg', () => {
  test.each(['/home/Jürgen M/测试 🦓', 'C:\\users\\new\\temp\\', '/a#b/c=d:e\nf'])(
    'round-trips the path %j through formatProperties',
    (dataDir) => {
      const text = decodeConfigFile(Buffer.from(formatProperties({ dataDir, clientPort: 2181 })));
      expect(read(text)).toMatchObject({ config: { dataDir, clientPort: 2181 }, warnings: [] });
    },
  );

  test('warns about each value that was saved as UTF-8', () => {
    expect(warningsOf(decodeConfigFile(Buffer.from('# für uns\ndataLogDir=/home/Jürgen\n')))).toEqual([
      'zoo.cfg, line 4: dataLogDir looks like UTF-8, but is read as ISO 8859-1; write non-ASCII characters as \\uXXXX',
    ]);
  });

  test("accepts Apache ZooKeeper's sample configuration", () => {
    const text =
      '# The length of a tick\ntickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/tmp/zookeeper\nclientPort=2181\n';
    const { config, warnings } = read(text);
    expect(config).toMatchObject({ dataDir: '/tmp/zookeeper', clientPort: 2181, tickTimeMs: 2000 });
    expect(config).toMatchObject({ minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 40_000 });
    expect(warnings).toEqual([]);
  });

  test('maps each key to its field', () => {
    const lines =
      'dataLogDir=/log\ndatadir.autocreate=false\nclientPortAddress=[::1]\nclientPortListenBacklog=50\nmaxClientCnxns=-1\n' +
      'maxCnxns=7\nnio.sessionlessCnxnTimeout=500\nminSessionTimeout=1\nmaxSessionTimeout=9\nsnapCount=1\n' +
      'snapSizeLimitInKb=1\ntxnLogSizeLimitInKb=2\npreAllocSize=3\nforceSync=no\nfsync.warningthresholdms=20\n' +
      'snapshot.trust.empty=true\ndigest.enabled=false\nserializeLastProcessedZxid.enabled=false\n' +
      'globalOutstandingLimit=5\nmaxBatchSize=6\nflushDelay=8\njute.maxbuffer.extrasize=1\nlargeRequestMaxBytes=10\n' +
      'largeRequestThreshold=11\nskipACL=yes\nDigestAuthenticationProvider.superDigest=super:x=\nenforceQuota=TRUE\n' +
      'extendedTypesEnabled=true\ncloseSessionTxn.enabled=false\n4lw.commands.whitelist=stat, ruok ,,mntr\n';
    const { config, warnings } = read(BASE + lines);
    expect(config).toMatchObject({
      dataLogDir: '/log',
      autocreateDataDir: false,
      clientPortAddress: '::1',
      clientPortListenBacklog: 50,
      maxClientCnxns: 0,
      maxCnxns: 7,
      sessionlessConnectionTimeoutMs: 500,
      minSessionTimeoutMs: 1,
      maxSessionTimeoutMs: 9,
      snapCount: 2,
      snapSizeLimitBytes: 1024,
      txnLogSizeLimitBytes: 2048,
      preAllocSizeBytes: 3072,
      forceSync: false,
      fsyncWarningThresholdMs: 20,
      trustEmptySnapshot: true,
      digestEnabled: false,
      serializeLastProcessedZxid: false,
      globalOutstandingLimit: 5,
      maxBatchSize: 6,
      flushDelayMs: 8,
      juteMaxBufferExtraBytes: 1024,
      largeRequestMaxBytes: 10,
      largeRequestThresholdBytes: 11,
      skipAcl: true,
      superDigest: 'super:x=',
      enforceQuota: true,
      extendedTypesEnabled: true,
      closeSessionTxnEnabled: false,
      fourLetterWordsWhitelist: ['stat', 'ruok', 'mntr', 'srvr'],
    });
    expect(warnings).toEqual([]);
    proves('CF-12');
  });

  test('handles whitespace, both comment styles, escapes, line continuations and all line endings', () => {
    const text =
      '! a comment that ends in \\\r\n  # another\n\tdataDir \t=  /da\\\r\n    ta/\\u00e9\\:\\=\\ x  \rclientPort: 2182\r\n\r\ntickTime 400\n';
    expect(read(text).config).toMatchObject({ dataDir: '/data/é:= x', clientPort: 2182, tickTimeMs: 400 });
  });

  test('uses the last value of a repeated key', () => {
    expect(configOf('tickTime=nonsense\ntickTime=100\n').tickTimeMs).toBe(100);
    expect(errorOf(`${BASE}tickTime=100\ntickTime=nonsense\n`)).toContain('line 4');
  });

  test('reports the correct line number after comments and line continuations', () => {
    const text = 'dataDir=/a\\\n  /b\\\n  /c\n# x\r\n\r\nclientPort=x\n';
    expect(errorOf(text)).toBe('zoo.cfg, line 6: clientPort is "x", but must be an integer from 0 to 65535');
  });

  test('ignores a line without a key', () => {
    expect(read(`${BASE}=5\n`).config.juteMaxBufferBytes).toBe(0xfffff);
  });

  test('defaults dataLogDir to dataDir', () => {
    expect(configOf('').dataLogDir).toBe('/data');
    expect(configOf('dataLogDir=/log').dataLogDir).toBe('/log');
    proves('CF-02');
  });
});

describe('a ConfigError', () => {
  test('is thrown if a required key is missing', () => {
    expect(errorOf('clientPort=2181')).toMatch(/^zoo\.cfg: dataDir is not set/);
    expect(errorOf('dataDir=\nclientPort=2181')).toBe('zoo.cfg, line 1: dataDir is "", but must be a non-empty string');
    expect(errorOf('dataDir=/data')).toMatch(/^zoo\.cfg: clientPort is not set/);
    expect(errorOf('dataDir=/data\nclientPortAddress=127.0.0.1')).toMatch(/^zoo\.cfg: clientPort is not set/);
    proves('CF-01');
  });

  test.each([
    ['tickTime=0', 'an integer from 1 to 107374182'],
    ['tickTime=-5', 'an integer from 1 to 107374182'],
    ['tickTime=2000ms', 'an integer from 1 to 107374182'],
    ['tickTime=0x10', 'an integer from 1 to 107374182'],
    ['tickTime=', 'an integer from 1 to 107374182'],
    ['clientPort=65536', 'an integer from 0 to 65535'],
    ['minSessionTimeout=soon', 'an integer, at most 2147483647'],
    ['maxClientCnxns=4294967296', 'an integer, at most 2147483647; 0 or less for no limit'],
  ])('is thrown for %s', (line, allowed) => {
    const [key, value] = line.split('=');
    expect(errorOf(BASE + line)).toBe(`zoo.cfg, line 3: ${key} is "${value}", but must be ${allowed}`);
    if (line === 'tickTime=0') proves('CF-04');
  });

  test('is thrown if minSessionTimeout exceeds maxSessionTimeout', () => {
    expect(errorOf(`${BASE}minSessionTimeout=60001`)).toBe(
      'zoo.cfg, line 3: minSessionTimeout is "60001", but the minimum session timeout (60001 ms) must not exceed the maximum (60000 ms)',
    );
    expect(errorOf(`${BASE}minSessionTimeout=2\nmaxSessionTimeout=1`)).toContain('line 4: maxSessionTimeout is "1"');
    expect(configOf('minSessionTimeout=5\nmaxSessionTimeout=5')).toMatchObject({ maxSessionTimeoutMs: 5 });
    expect(configOf('tickTime=7\nminSessionTimeout=-1\nmaxSessionTimeout=-1')).toMatchObject({
      minSessionTimeoutMs: 14,
      maxSessionTimeoutMs: 140,
    });
    proves('CF-09');
  });

  test('escapes control characters and truncates long values', () => {
    expect(errorOf(`${BASE}tickTime=\\u001b[31m\u009b\\n1`)).toContain('is "\\x1b[31m\\x9b\\x0a1", but');
    expect(errorOf(`${BASE}tickTime=${'9'.repeat(10_000)}`).length).toBeLessThan(250);
  });

  test('gives the line of a malformed Unicode escape', () => {
    expect(errorOf('# \\u is fine here\ndataDir=c:\\users\n')).toBe(
      'zoo.cfg, line 2: \\u must be followed by four hexadecimal digits (write a literal \\ as \\\\)',
    );
  });

  test.each(['ssl.crl=true', 'ssl.ocsp=true'])('is thrown for %s, which would be unsafe to ignore', (line) => {
    expect(errorOf(BASE + line)).toMatch(
      /^zoo\.cfg, line 3: .* is set, but .*; remove the key to run without that feature$/,
    );
    const [key = '', value = ''] = line.split('=');
    expect(errorOf(BASE, { [`zookeeper.${key}`]: value })).toMatch(/^-Dzookeeper\./);
    expect(configOf(`${key}=false`).dataDir).toBe('/data');
  });
});

describe('enforced authentication', () => {
  test.each([
    [
      'enforce.auth.enabled=true',
      'zoo.cfg, line 3: enforce.auth.enabled is true, but enforce.auth.schemes is empty; set it to one or more of ip, digest',
    ],
    [
      'enforce.auth.enabled=true\nenforce.auth.schemes=digest, sasl',
      'zoo.cfg, line 4: enforce.auth.schemes is "digest, sasl", but must be one or more of ip, digest: no other schemes are enabled, and sasl requires authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    ],
    [
      'enforce.auth.enabled=true\nenforce.auth.schemes=digest\nDigestAuthenticationProvider.enabled=false',
      'zoo.cfg, line 4: enforce.auth.schemes is "digest", but must be one or more of ip: no other schemes are enabled',
    ],
    [
      'sessionRequireClientSASLAuth=true',
      'zoo.cfg, line 3: sessionRequireClientSASLAuth is true, but SASL is not enabled; also set authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    ],
  ])('prevents startup if a required scheme is missing or unavailable: %s', (lines, error) => {
    expect(errorOf(BASE + lines)).toBe(error);
  });

  test('is configured with a list of scheme names', () => {
    const config = configOf('enforce.auth.enabled=true\nenforce.auth.schemes=ip, digest');
    expect([config.enforceAuthEnabled, config.enforceAuthSchemes]).toEqual([true, ['ip', 'digest']]);
  });
});

test('an unknown digest algorithm prevents startup', () => {
  expect(errorOf(`${BASE}DigestAuthenticationProvider.digestAlg=rot13`)).toMatch(
    /is "rot13", but must be one of SHA1, /,
  );
  expect(configOf('DigestAuthenticationProvider.digestAlg=sha-256').digestAlgorithm).toBe('SHA-256');
});

describe("an invalid value that Apache's server tolerates", () => {
  const integerRange = 'an integer, at most 2147483647 (0x… is hexadecimal, 0… octal)';
  test.each([
    ['snapCount=', integerRange, '100000', { snapCount: 100_000 }],
    ['snapCount=10 000', integerRange, '100000', { snapCount: 100_000 }],
    ['preAllocSize=64M', 'an integer, at most 9223372036854775807, in units of 1024 bytes', '65536', {}],
    ['skipACL=true', 'yes or no', 'no', { skipAcl: false }],
    ['skipACL=YES', 'yes or no', 'no', { skipAcl: false }],
    ['forceSync=false', 'yes or no', 'yes', { forceSync: true }],
    ['digest.enabled=yes', 'true or false', 'false', { digestEnabled: false }],
    ['extendedTypesEnabled=yes', 'true or false', 'false', { extendedTypesEnabled: false }],
    ['closeSessionTxn.enabled=constructor', 'true or false', 'false', { closeSessionTxnEnabled: false }],
    ['clientPortAddress=', 'a local address', '127.0.0.1', { clientPortAddress: '127.0.0.1' }],
  ])('falls back with a warning: %s', (line, allowed, fallback, config) => {
    const [key, value] = line.split('=');
    expect(configOf(line)).toEqual({ ...configOf(''), ...config });
    expect(warningsOf(line)).toEqual([
      `zoo.cfg, line 3: ${key} is "${value}", but should be ${allowed}; using ${fallback}`,
    ]);
  });

  test('also falls back as a system property, but is an error as a Zoowalk-only option', () => {
    expect(warningsOf('', { 'zookeeper.skipACL': 'true' })).toEqual([
      '-Dzookeeper.skipACL is "true", but should be yes or no; using no',
    ]);
    expect(errorOf(BASE, { skipACL: 'true' })).toBe('-DskipACL is "true", but must be yes or no');
  });
});

describe('the encoding of zoo.cfg', () => {
  const text = 'dataDir=/däta\r\n# für uns\r\nclientPort=2181\r\n';
  const utf8Mark = Buffer.from('\ufeff');
  const utf16 = (content: string): Buffer => Buffer.from(content, 'utf16le');

  test.each([
    ['ISO 8859-1', Buffer.from(text, 'latin1')],
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 with a byte order mark', utf16(`\ufeff${text}`)],
    ['big-endian UTF-16 with a byte order mark', utf16(`\ufeff${text}`).swap16()],
    ['UTF-8 with a Latin-1 comment', Buffer.concat([utf8Mark, Buffer.from(text), Buffer.from('# für', 'latin1')])],
  ])('may be %s', (_, bytes) => {
    expect(read(decodeConfigFile(bytes))).toMatchObject({ config: { dataDir: '/däta' }, warnings: [] });
  });

  test("is ISO 8859-1 and not Windows-1252, so that a path names the same directory as on Apache's server", () => {
    expect(decodeConfigFile(Buffer.from('/Ärger'))).toBe('/\xc3\x84rger');
  });

  test.each([
    ['UTF-16 without a byte order mark', utf16(text), 1],
    ['big-endian UTF-16 without a byte order mark', utf16(text).swap16(), 1],
    ["a line from PowerShell's >>", Buffer.concat([Buffer.from(BASE), utf16('tickTime=500\r\n')]), 3],
  ])('%s is refused', (_, bytes, line) => {
    expect(errorOf(decodeConfigFile(bytes))).toContain(`zoo.cfg, line ${line} has a NUL character, as UTF-16`);
  });

  test('a value that contradicts the byte order mark is refused', () => {
    expect(errorOf(decodeConfigFile(Buffer.concat([utf8Mark, Buffer.from(text, 'latin1')])))).toContain(
      'zoo.cfg, line 1: dataDir has bytes that are invalid in the encoding',
    );
  });

  test('an empty file has no text', () => {
    expect(decodeConfigFile(Buffer.alloc(0))).toBe('');
  });
});

describe('a -D property', () => {
  test('sets the system property of that name', () => {
    expect(configOf('', { 'zookeeper.snapCount': '0x10' }).snapCount).toBe(16);
    expect(configOf('', { 'jute.maxbuffer': '0x400000' }).juteMaxBufferBytes).toBe(4 * 1024 ** 2);
    expect(configOf('', { 'jute.maxbuffer': '0x400000' }).juteMaxBufferExtraBytes).toBe(4 * 1024 ** 2);
    expect(configOf('', { 'readonlymode.enabled': 'true' }).fourLetterWordsWhitelist).toEqual(['srvr', 'isro']);
    expect(configOf('', { 'znode.container.checkIntervalMs': '9' }).containerCheckIntervalMs).toBe(9);
  });

  test('is overridden by zoo.cfg, with a warning, if it is a system property', () => {
    const { config, warnings } = read(`${BASE}snapCount=7`, { 'zookeeper.snapCount': '9' });
    expect(config.snapCount).toBe(7);
    expect(warnings).toEqual(['-Dzookeeper.snapCount has no effect: zoo.cfg, line 3: snapCount overrides it']);
  });

  test('overrides zoo.cfg if it is named after a key', () => {
    const properties = { snapCount: '9', clientPort: '2182', dataDir: '/other' };
    const { config, warnings } = read(`${BASE}snapCount=nonsense`, properties);
    expect(config).toMatchObject({ snapCount: 9, clientPort: 2182, dataDir: '/other' });
    expect(warnings).toEqual([]);
  });

  test('is sufficient without a file', () => {
    const { config } = readConfig({ properties: { dataDir: '/data', clientPort: '0' } });
    expect(config).toMatchObject({ dataDir: '/data', clientPort: 0 });
    expect(() => readConfig({})).toThrow('the configuration: dataDir is not set');
  });

  test('is labeled in errors by propertyLabel', () => {
    expect(errorOf(BASE, { tickTime: 'x' })).toMatch(/^-DtickTime is "x", but must be/);
    const propertyLabel = (name: string) => `config.${name}`;
    expect(() => readConfig({ properties: { tickTime: 'x' }, propertyLabel })).toThrow(/^config\.tickTime is "x"/);
  });
});

describe('a warning', () => {
  test('is issued for unknown and unsupported keys', () => {
    expect(warningsOf('tikTime=1\naudit.impl.class=x', { 'java.net.x': 'y' })).toEqual([
      'zoo.cfg, line 3: tikTime has no effect: unknown or unsupported key',
      'zoo.cfg, line 4: audit.impl.class has no effect: unknown or unsupported key',
      '-Djava.net.x has no effect: unknown or unsupported key',
    ]);
  });

  test('is not issued for a disabled feature', () => {
    expect(warningsOf('admin.enableServer=false\naudit.enable=FALSE')).toEqual([]);
  });

  test('is not issued for ensemble keys on a standalone server', () => {
    expect(warningsOf('initLimit=5\nsyncLimit=2\nweight.1=1\nquorum.auth.enableSasl=true')).toEqual([]);
  });

  test('is issued for a system property in the file', () => {
    expect(configOf('jute.maxbuffer=5').juteMaxBufferBytes).toBe(0xfffff);
    expect(warningsOf('jute.maxbuffer=5\nzookeeper.snapCount=3')).toEqual([
      'zoo.cfg, line 3: jute.maxbuffer has no effect in a file; use -Djute.maxbuffer=… on the command line',
      'zoo.cfg, line 4: zookeeper.snapCount has no effect in a file; use snapCount',
    ]);
  });
});
