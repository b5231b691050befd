/**
 * The third-party programs ("peers") that tests run against, such as Apache's server and clients, kazoo, Curator,
 * Chromium, collectd and etcd. The Java peers come from pom.xml, and the others from Debian packages. If one is missing,
 * its tests are skipped with a notice, or fail with ZOOWALK_REQUIRE_PEERS=1. ZOOWALK_SKIP_PEERS=1 skips them even if they
 * are installed.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { applicationJars, artifactVersion, mainJars, oldestJars } from '#tests/peers/jars.node.js';
import { findJdkTool, javaVersion } from '#tests/peers/jdk.node.js';
import { isAtLeast, OUR_VERSION } from '#tests/peers/versions.js';

export interface Peer {
  /** The display name. */
  readonly title: string;
  /** Absent if the peer comes from Maven. */
  readonly debianPackage?: string;
  /** Whether `npm run setup:peers` leaves it out unless it is given `--all`. */
  readonly isOptional?: boolean;
  isInstalled(): boolean;
  /** Absent if the version is that of the Debian package. */
  version?(): string | null;
}

export const cClientBinary = '/usr/lib/zookeeper/bin/cli_mt';
/** An absolute path, because another python3 earlier in PATH would not see Debian's packages. */
export const systemPython = '/usr/bin/python3';
export const chromiumBinary = '/usr/bin/chromium';
/** Chromium cannot use its sandbox as root. It loads only our own pages. */
export const chromiumArgs: readonly string[] = process.getuid?.() === 0 ? ['--no-sandbox'] : [];

export const collectdBinary = '/usr/sbin/collectd';
export const collectdPlugins = '/usr/lib/collectd';

export const prometheusBinary = '/usr/bin/prometheus';

export const etcdBinary = '/usr/bin/etcd';
export const etcdctlBinary = '/usr/bin/etcdctl';
export const h2loadBinary = '/usr/bin/h2load';

export const javaBinary: string = findJdkTool('java') ?? 'java';

export const peers = {
  apacheServer: javaPeer('Apache ZooKeeper', 'zookeeper', 'java'),
  oldestApacheServer: javaPeer('the oldest tested Apache ZooKeeper', 'zookeeper', 'java', oldestJars),
  zkCli: javaPeer("zkCli, Apache ZooKeeper's CLI", 'zookeeper', 'java'),
  curator: javaPeer('Curator, the fluent Java client', 'curator-recipes', 'javac'),
  curatorDiscovery: javaPeer("Curator's service discovery", 'curator-x-discovery', 'javac'),
  junit: javaPeer("JUnit's console launcher", 'junit-platform-console-standalone', 'javac'),
  jackson: javaPeer('Jackson, a JSON parser for Java', 'jackson-databind', 'javac'),
  kafka: { ...javaPeer('Apache Kafka', 'kafka_2.13', 'javac', () => applicationJars('kafka')), isOptional: true },
  dubbo: { ...javaPeer('Apache Dubbo', 'dubbo', 'javac', () => applicationJars('dubbo')), isOptional: true },
  jdk: {
    title: 'the JDK',
    isInstalled: () => findJdkTool('javac') !== null,
    version: javaVersion,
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
  curl: {
    title: 'curl',
    debianPackage: 'curl',
    isInstalled: () => existsSync('/usr/bin/curl'),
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

export const PEER_INSTALL_HINT = 'install with: npm run setup:peers';

/** Names the command that installs all of these peers. */
export function installHint(missing: readonly Peer[]): string {
  return missing.some(({ isOptional }) => isOptional) ? `${PEER_INSTALL_HINT} -- --all` : PEER_INSTALL_HINT;
}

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
  const names = missing.map((peer) => `${peer.title}${packageNote(peer)}`).join(', ');
  return `Tests were skipped because these programs are not installed: ${names}; ${installHint(missing)}`;
}

/** @throws {Error} if the peer is missing; the message says how to install it */
export function assertInstalled(peer: Peer): void {
  if (!peer.isInstalled()) {
    throw new Error(`${peer.title} is not installed${packageNote(peer)}; ${installHint([peer])}`);
  }
}

/** @returns null if the version cannot be determined */
export function etcdVersion(): string | null {
  const { stdout } = spawnSync(etcdBinary, ['--version'], { encoding: 'utf8' });
  return /^etcd Version: (\S+)$/m.exec(stdout ?? '')?.[1] ?? null;
}

/** @returns null if Apache's server is not installed */
export function apacheVersion(): string | null {
  return artifactVersion('zookeeper');
}

/** Whether Apache's server has the behavior of a release. Only one from ZOOWALK_APACHE_HOME can be too old. */
export function apacheHas(since: string): boolean {
  return isAtLeast(apacheVersion() ?? OUR_VERSION, since);
}

/** @param tool `javac` for a library, whose test programs are compiled from source */
function javaPeer(title: string, artifact: string, tool: 'java' | 'javac', jars: () => string[] = mainJars): Peer {
  const version = (): string | null => artifactVersion(artifact, jars());
  return { title, version, isInstalled: () => version() !== null && findJdkTool(tool) !== null };
}

function packageNote({ debianPackage }: Peer): string {
  return debianPackage === undefined ? '' : ` (package ${debianPackage})`;
}
