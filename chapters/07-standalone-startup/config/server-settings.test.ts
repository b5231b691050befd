import { describe, expect, test } from 'vitest';
import { SERVER_SETTINGS, settings, withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { formatSettingsHelp } from '#07-standalone-startup/config/settings-help.js';
import { decimal, fraction, javaInteger, kilobytes, limit } from '#07-standalone-startup/config/value-types.js';
import { proves } from '#tests/harness/proves.js';

describe('the settings', () => {
  test.each(settings())('%s has a valid default', (_, setting) => {
    if (setting.default === null) expect(setting.key).toMatch(/^(dataDir|clientPort)$/);
    else expect(setting.type.parse(setting.default)).toBeDefined();
  });

  test('no key or property is defined twice', () => {
    const names = settings().flatMap(([, { key, property }]) => [key, property].filter((name) => name !== null));
    expect(new Set(names).size).toBe(names.length);
  });

  test('the system property for a zoo.cfg key has the prefix "zookeeper."', () => {
    for (const [, { key, property }] of settings()) {
      if (key !== null && property !== null) expect(property).toBe(`zookeeper.${key}`);
    }
    expect(SERVER_SETTINGS.juteMaxBufferBytes).toMatchObject({ key: null, property: 'jute.maxbuffer' });
  });
});

describe('withDefaults', () => {
  const config = withDefaults({ dataDir: '/data', clientPort: 2181 });

  test("fills in Apache ZooKeeper's defaults", () => {
    expect(config).toEqual({
      dataDir: '/data',
      dataLogDir: '/data',
      autocreateDataDir: true,
      clientPort: 2181,
      clientPortAddress: '',
      clientPortListenBacklog: -1,
      maxClientCnxns: 60,
      maxCnxns: 0,
      sessionlessConnectionTimeoutMs: 10_000,
      tickTimeMs: 3000,
      minSessionTimeoutMs: 6000,
      maxSessionTimeoutMs: 60_000,
      snapCount: 100_000,
      snapSizeLimitBytes: 4 * 1024 ** 3,
      txnLogSizeLimitBytes: 0,
      snapRetainCount: 3,
      snapshotCompression: 'none',
      adminEnableServer: null,
      adminServerPort: -1,
      adminServerAddress: null,
      adminCommandUrl: '/commands',
      adminIdleTimeoutMs: 30_000,
      adminRateLimiterIntervalMs: 300_000,
      adminSnapshotEnabled: true,
      adminRestoreEnabled: true,
      adminPortUnification: false,
      adminForceHttps: false,
      adminNeedClientAuth: false,
      clientPortUnification: false,
      secureClientPort: -1,
      secureClientPortAddress: '',
      maxHandshakes: -1,
      earlyDropsHandshakes: false,
      x509SuperUser: '',
      metricsProviderClass: '',
      metricsHttpHost: '',
      metricsHttpPort: 7000,
      commitLogCount: 500,
      snapshotSizeFactor: 0.33,
      purgeIntervalMs: 0,
      preAllocSizeBytes: 64 * 1024 ** 2,
      forceSync: true,
      fsyncWarningThresholdMs: 1000,
      trustEmptySnapshot: false,
      digestAlgorithm: 'SHA1',
      digestEnabled: true,
      digestSchemeEnabled: true,
      enforceAuthEnabled: false,
      auditEnabled: false,
      ensembleNames: [],
      clientTcpKeepAlive: false,
      adminUsesXForwardedFor: false,
      enforceAuthSchemes: [],
      sessionRequireClientSaslAuth: false,
      allowSaslFailedClients: false,
      fipsMode: false,
      jaasFile: '',
      saslServerSection: 'Server',
      saslUsers: null,
      saslSuperUsers: [],
      saslSuperPassword: '',
      saslAnyUserName: '',
      serializeLastProcessedZxid: true,
      globalOutstandingLimit: 1000,
      requestThrottleMaxRequests: 0,
      requestThrottleStallTimeMs: 100,
      requestThrottleDropStale: true,
      requestStaleConnectionCheck: true,
      requestStaleLatencyCheck: false,
      throttledOpWaitTimeMs: 0,
      connectionThrottleTokens: 0,
      connectionThrottleFillTimeMs: 1,
      connectionThrottleFillCount: 1,
      connectionThrottleFreezeTimeMs: -1,
      connectionThrottleDropIncrease: 0.02,
      connectionThrottleDropDecrease: 0.002,
      connectionThrottleDecreaseRatio: 0,
      connectionThrottleWeightEnabled: false,
      connectionThrottleGlobalSessionWeight: 3,
      connectionThrottleRenewSessionWeight: 2,
      connectionThrottleLocalSessionWeight: 1,
      maxBatchSize: 1000,
      flushDelayMs: 0,
      maxWriteQueuePollTimeMs: 0,
      juteMaxBufferBytes: 1_048_575,
      juteMaxBufferExtraBytes: 1_048_575,
      largeRequestMaxBytes: 100 * 1024 ** 2,
      largeRequestThresholdBytes: -1,
      skipAcl: false,
      superDigest: '',
      enforceQuota: false,
      extendedTypesEnabled: false,
      closeSessionTxnEnabled: true,
      readOnlyModeEnabled: false,
      fourLetterWordsWhitelist: ['srvr'],
      containerCheckIntervalMs: 60_000,
      containerMaxPerMinute: 10_000,
      containerMaxNeverUsedIntervalMs: 0,
    });
  });

  test('derives dependent defaults from other settings', () => {
    const derived = withDefaults({ dataDir: '/data', clientPort: 0, tickTimeMs: 100, juteMaxBufferBytes: 5000 });
    expect(derived).toMatchObject({
      minSessionTimeoutMs: 200,
      maxSessionTimeoutMs: 2000,
      juteMaxBufferExtraBytes: 5000,
    });
    expect(withDefaults({ dataDir: '/data', clientPort: 0, flushDelayMs: 20 }).maxWriteQueuePollTimeMs).toBe(6);
  });

  test('keeps explicit values, including 0 and false', () => {
    const overrides = {
      dataDir: '/data',
      dataLogDir: '/log',
      clientPort: 0,
      minSessionTimeoutMs: 0,
      digestEnabled: false,
    };
    expect(withDefaults(overrides)).toMatchObject(overrides);
  });
});

describe('Java-style number parsing', () => {
  test.each([
    ['0', 0],
    ['-0', 0],
    ['+7', 7],
    ['-12', -12],
    ['010', 10],
    ['2147483647', 2147483647],
    ['2147483648', undefined],
    ['-2147483649', undefined],
    ['99999999999999999999', undefined],
    ['0x10', undefined],
    ['1e3', undefined],
    ['1.0', undefined],
    ['1_000', undefined],
    ['', undefined],
    ['-', undefined],
    ['abc', undefined],
  ])('decimal parses %j as %j', (text, value) => {
    expect(decimal(-(2 ** 31)).parse(text)).toBe(value);
  });

  test.each([
    ['0', 0],
    ['10', 10],
    ['0x10', 16],
    ['0XfF', 255],
    ['#ff', 255],
    ['-0x10', -16],
    ['+#10', 16],
    ['010', 8],
    ['-010', -8],
    ['08', undefined],
    ['00', 0],
    ['0x', undefined],
    ['#', undefined],
    ['0x-1', undefined],
    ['--1', undefined],
    ['0xg', undefined],
    ['0x7fffffff', 2147483647],
    ['0x80000000', undefined],
    ['', undefined],
  ])('javaInteger parses %j as %j', (text, value) => {
    expect(javaInteger(-(2 ** 31)).parse(text)).toBe(value);
  });

  test('jute.maxbuffer accepts hexadecimal and has no "zookeeper." prefix', () => {
    const { key, property, type } = SERVER_SETTINGS.juteMaxBufferBytes;
    expect([key, property, type.parse('0x10000'), type.parse('4194304')]).toEqual([
      null,
      'jute.maxbuffer',
      65_536,
      4_194_304,
    ]);
    proves('JU-06');
  });

  test('kilobytes are converted to bytes, and negative values to 0', () => {
    expect(kilobytes(decimal).parse('65536')).toBe(67_108_864);
    expect(kilobytes(javaInteger).parse('0x400')).toBe(1024 ** 2);
    expect(kilobytes(decimal).parse('-1')).toBe(0);
    expect(kilobytes(decimal).parse('99999999999999999999')).toBeUndefined();
    expect(kilobytes(decimal).parse('x')).toBeUndefined();
  });

  test.each([
    ['0.02', 0.02],
    ['.5', 0.5],
    ['1.', 1],
    ['+1', 1],
    ['1.01', undefined],
    ['-0.1', undefined],
    ['1e-3', undefined],
    ['x', undefined],
    ['', undefined],
  ])('fraction parses %j as %j', (text, value) => {
    expect(fraction(0, 1).parse(text)).toBe(value);
  });

  test('a disabled limit is normalized to 0', () => {
    expect(['-3', '0', '3'].map((text) => limit(decimal).parse(text))).toEqual([0, 0, 3]);
  });
});

describe('the settings help', () => {
  const list = formatSettingsHelp();

  test('lists every key with its default, description and allowed values', () => {
    for (const [, { key, property }] of settings()) expect(list).toMatch(`\n${key ?? `-D${property}`}`);
    expect(list).toContain(
      '\ntickTime=3000\n    Length of a tick in milliseconds, the basic unit of timeouts. Sessions\n    expire on tick boundaries.\n    Allowed: an integer from 1 to 107374182.\n',
    );
    expect(list).toContain('\n-Djute.maxbuffer=0xfffff\n');
    expect(list).toContain('\ndataDir  (required)\n');
  });

  test('fits in 80 columns', () => {
    expect(list.split('\n').filter((line) => line.length > 80)).toEqual([]);
  });
});
