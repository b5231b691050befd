/**
 * Runs the same tests against Zoowalk and Apache ZooKeeper. If Apache's server is not installed, its tests are skipped
 * with the reason in their name, or fail with ZOOWALK_REQUIRE_PEERS=1. ZOOWALK_SERVERS=apache (or zoowalk) declares
 * the tests for only one.
 */
import { afterAll, beforeAll, beforeEach, describe, test } from 'vitest';
// Imported for its augmentation of Vitest's TaskMeta.
import type {} from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import {
  assertInstalled,
  installHint,
  type Peer,
  peers,
  peersAreRequired,
  peersAreSkipped,
} from '#tests/peers/peers.node.js';
import { isAtLeast, OUR_VERSION } from '#tests/peers/versions.js';

export interface ServerOptions {
  /** If given, the directory is not deleted afterward. */
  readonly dataDir?: string;
  /** zoo.cfg settings. */
  readonly config?: Readonly<Record<string, string>>;
  /** System properties, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
}

export interface RunningServer extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
}

export interface ServerUnderTest {
  readonly name: 'zoowalk' | 'apache';
  /** For a test that starts Apache's server itself. */
  readonly release: 'main' | 'oldest';
  /** The Apache ZooKeeper version whose behavior the server has. */
  readonly version: string;
  /** Whether the server has the behavior introduced in a release, written as in the facts: `3.9.0`, `3.8.4/3.9.2`. */
  has(since: string): boolean;
  /** Starts a server and waits until it serves clients. Use `await using`, or dispose of it in `afterAll`. */
  start(options?: ServerOptions): Promise<RunningServer>;
}

/** The defaults for standalone server tests, with all four-letter words enabled. */
const baseConfig = { '4lw.commands.whitelist': '*', 'admin.enableServer': 'false' };

const zoowalk: ServerUnderTest = {
  name: 'zoowalk',
  release: 'main',
  version: OUR_VERSION,
  has: (since) => isAtLeast(OUR_VERSION, since),
  start: async ({ properties, ...options } = {}) => {
    const { startServer } = await import('#commands/server/start-server.node.js');
    return startServer({
      port: 0,
      quiet: true,
      ...options,
      config: { ...baseConfig, ...options.config, ...properties },
    });
  },
};

const APACHE_PEERS = { main: peers.apacheServer, oldest: peers.oldestApacheServer } as const;

/** Declares the tests once per server, with the server's name in the title. */
export function describeServers(title: string, tests: (server: ServerUnderTest) => void): void {
  describeServer(zoowalk, null, `${title} [zoowalk]`, tests);
  describeServer(apache('main'), APACHE_PEERS.main, `${title} [apache]`, tests);
}

/** Like `describeServers`, but adds the oldest tested release of Apache's server, for behavior that has changed since. */
export function describeReleases(title: string, tests: (server: ServerUnderTest) => void): void {
  describeServers(title, tests);
  describeServer(apache('oldest'), APACHE_PEERS.oldest, `${title} [apache, oldest]`, tests);
}

function apache(release: keyof typeof APACHE_PEERS): ServerUnderTest {
  const version = APACHE_PEERS[release].version?.() ?? OUR_VERSION;
  return {
    name: 'apache',
    release,
    version,
    has: (since) => isAtLeast(version, since),
    start: (options = {}) => startApacheServer({ ...options, release, config: { ...baseConfig, ...options.config } }),
  };
}

function describeServer(
  server: ServerUnderTest,
  peer: Peer | null,
  title: string,
  tests: (server: ServerUnderTest) => void,
): void {
  if (process.env.ZOOWALK_SERVERS?.split(',').includes(server.name) === false) return;
  const body = (): void => {
    beforeEach((context) => {
      context.task.meta.server = server.name;
    });
    tests(server);
  };
  if (peer === null) describe(title, body);
  else describeWithPeers([peer], title, body);
}

/** Shares one server among all tests in a `describe`. It starts before the first test and stops after the last. */
export function useSharedServer(server: ServerUnderTest, options: ServerOptions = {}): Omit<RunningServer, symbol> {
  let running: RunningServer | null = null;
  const requireRunning = (): RunningServer => {
    if (!running) throw new Error('the shared server is only available while tests are running');
    return running;
  };
  beforeAll(async () => {
    running = await server.start(options);
  });
  afterAll(async () => {
    await running?.[Symbol.asyncDispose]();
    running = null;
  });
  return {
    get host() {
      return requireRunning().host;
    },
    get port() {
      return requireRunning().port;
    },
    get dataDir() {
      return requireRunning().dataDir;
    },
  };
}

/** Declares tests that require third-party programs. */
export function describeWithPeers(requiredPeers: readonly Peer[], title: string, tests: () => void): void {
  if (peersAreSkipped()) {
    describe.skip(`${title}: excluded by ZOOWALK_SKIP_PEERS=1`, tests);
    return;
  }
  const missing = requiredPeers.filter((peer) => !peer.isInstalled());
  if (missing.length === 0) {
    describe(title, tests);
    return;
  }
  const names = missing.map((peer) => peer.title).join(' and ');
  if (!peersAreRequired()) {
    describe.skip(`${title}: ${names} not installed, ${installHint(missing)}`, tests);
    return;
  }
  describe(title, () => {
    test(`needs ${names}`, () => {
      for (const peer of missing) assertInstalled(peer);
    });
  });
}
