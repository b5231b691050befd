/**
 * The third-party programs ("peers") that tests run against, such as Apache's server and clients, kazoo, Curator,
 * Chromium, collectd and etcd. They come from Debian packages. If one is missing, its tests are skipped with a notice,
 * or fail with ZOOWALK_REQUIRE_PEERS=1. ZOOWALK_SKIP_PEERS=1 skips them even if they are installed.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';

export interface Peer {
  /** The display name. */
  readonly title: string;
  readonly debianPackage: string;
  isInstalled(): boolean;
}

export const zookeeperJar = '/usr/share/java/zookeeper.jar';
/** The jar's manifest lists its dependencies, except two that Netty needs for TLS. */
export const zookeeperClassPath = `${zookeeperJar}:/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar`;
export const zkCliScript = '/usr/share/zookeeper/bin/zkCli.sh';
export const cClientBinary = '/usr/lib/zookeeper/bin/cli_mt';
/** An absolute path, because another python3 earlier in PATH would not see Debian's packages. */
export const systemPython = '/usr/bin/python3';
export const curatorRecipesJar = '/usr/share/java/curator-recipes.jar';
export const curatorDiscoveryJar = '/usr/share/java/curator-x-discovery.jar';
export const junitConsoleJar = '/usr/share/java/junit-platform-console-standalone.jar';
export const jacksonJar = '/usr/share/java/jackson-databind.jar';
export const chromiumBinary = '/usr/bin/chromium';

export const collectdBinary = '/usr/sbin/collectd';
export const collectdPlugins = '/usr/lib/collectd';

export const prometheusBinary = '/usr/bin/prometheus';

export const etcdBinary = '/usr/bin/etcd';
export const etcdctlBinary = '/usr/bin/etcdctl';
export const h2loadBinary = '/usr/bin/h2load';

export const javaBinary = '/usr/bin/java';
/** Java needs the compiler to run a program from source. */
const javaCompiler = '/usr/bin/javac';

export const peers = {
  apacheServer: {
    title: 'Apache ZooKeeper',
    debianPackage: 'zookeeper',
    isInstalled: () => existsSync(zookeeperJar) && existsSync(javaBinary),
  },
  zkCli: {
    title: "zkCli, Apache ZooKeeper's CLI",
    debianPackage: 'zookeeper',
    isInstalled: () => existsSync(zkCliScript) && existsSync(javaBinary),
  },
  cClient: {
    title: "ZooKeeper's C client",
    debianPackage: 'zookeeper-bin',
    isInstalled: () => existsSync(cClientBinary),
  },
  kazoo: {
    title: 'kazoo, the Python client',
    debianPackage: 'python3-kazoo',
    isInstalled: () => existsSync(systemPython) && existsSync('/usr/lib/python3/dist-packages/kazoo'),
  },
  pytest: {
    title: 'pytest',
    debianPackage: 'python3-pytest',
    isInstalled: () => existsSync(systemPython) && existsSync('/usr/lib/python3/dist-packages/pytest'),
  },
  junit: {
    title: 'JUnit 5',
    debianPackage: 'junit5',
    isInstalled: () => existsSync(junitConsoleJar),
  },
  jackson: {
    title: 'Jackson, a JSON parser for Java',
    debianPackage: 'libjackson2-databind-java',
    isInstalled: () => existsSync(jacksonJar),
  },
  jdk: {
    title: 'the Java compiler',
    debianPackage: 'default-jdk-headless',
    isInstalled: () => existsSync(javaCompiler),
  },
  curator: {
    title: 'Curator, the fluent Java client',
    debianPackage: 'libcurator-recipes-java',
    isInstalled: () => existsSync(curatorRecipesJar) && existsSync(javaCompiler),
  },
  curatorDiscovery: {
    title: "Curator's service discovery",
    debianPackage: 'libcurator-discovery-java',
    isInstalled: () => existsSync(curatorDiscoveryJar) && existsSync(javaCompiler),
  },
  chromium: {
    title: 'Chromium',
    debianPackage: 'chromium',
    isInstalled: () => existsSync(chromiumBinary),
  },
  collectd: {
    title: 'collectd, a metrics collector',
    debianPackage: 'collectd-core',
    isInstalled: () => existsSync(collectdBinary) && existsSync(`${collectdPlugins}/zookeeper.so`),
  },
  prometheus: {
    title: 'Prometheus',
    debianPackage: 'prometheus',
    isInstalled: () => existsSync(prometheusBinary),
  },
  etcd: {
    title: 'etcd',
    debianPackage: 'etcd-server',
    isInstalled: () => existsSync(etcdBinary),
  },
  etcdctl: {
    title: "etcdctl, etcd's CLI",
    debianPackage: 'etcd-client',
    isInstalled: () => existsSync(etcdctlBinary),
  },
  h2load: {
    title: 'h2load, a load generator',
    debianPackage: 'nghttp2-client',
    isInstalled: () => existsSync(h2loadBinary),
  },
  systemd: {
    title: 'systemd-analyze',
    debianPackage: 'systemd',
    isInstalled: () => existsSync('/usr/bin/systemd-analyze'),
  },
} as const satisfies Record<string, Peer>;

export const PEER_INSTALL_HINT = 'install with: npm run setup:peers (Debian, as root)';

/** Whether a missing peer is a failure, as it is in CI. */
export const peersAreRequired = (): boolean => process.env.ZOOWALK_REQUIRE_PEERS === '1';

/** Whether to skip the peer tests, which take most of the suite's time. */
export const peersAreSkipped = (): boolean => process.env.ZOOWALK_SKIP_PEERS === '1';

export function missingPeers(): Peer[] {
  return Object.values<Peer>(peers).filter((peer) => !peer.isInstalled());
}

/**
 * Returns a line that lists the missing peers and how to install them, or null if none are missing or peers are
 * skipped.
 */
export function missingPeersMessage(): string | null {
  const missing = peersAreSkipped() ? [] : missingPeers();
  if (missing.length === 0) return null;
  const names = missing.map((peer) => `${peer.title} (package ${peer.debianPackage})`).join(', ');
  return `Tests were skipped because these programs are not installed: ${names}; ${PEER_INSTALL_HINT}`;
}

/** @throws {Error} if the peer is missing; the message says how to install it */
export function assertInstalled(peer: Peer): void {
  if (!peer.isInstalled()) {
    throw new Error(`${peer.title} is not installed (package ${peer.debianPackage}); ${PEER_INSTALL_HINT}`);
  }
}

/** @returns null if the version cannot be determined */
export function etcdVersion(): string | null {
  const { stdout } = spawnSync(etcdBinary, ['--version'], { encoding: 'utf8' });
  return /^etcd Version: (\S+)$/m.exec(stdout ?? '')?.[1] ?? null;
}

/**
 * Returns the version of Apache's server, from its jar's file name.
 * @returns null if the version cannot be determined
 */
export function apacheVersion(): string | null {
  if (!peers.apacheServer.isInstalled()) return null;
  for (const name of readdirSync('/usr/share/java')) {
    const version = /^zookeeper-(\d+\.\d+\.\d+)\.jar$/.exec(name)?.[1];
    if (version !== undefined) return version;
  }
  return null;
}
