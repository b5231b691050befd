/**
 * A Zoowalk ensemble, and the JVMs of Kafka or Dubbo that use it.
 *
 * Invariants: every name that a JVM can resolve is a loopback address, and its home and temporary directories are inside
 * a directory that disposal removes.
 */
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex } from '#06-network-protocol/ids.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type RunningEnsemble, startEnsemble } from '#commands/server/start-ensemble.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { JavaProcess } from '#tests/case-studies/java-process.node.js';
import { LOOPBACK, type Watch, Wiretap } from '#tests/case-studies/wiretap.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { type Application, applicationJars } from '#tests/peers/jars.node.js';
import { classPathOptions, FAST_STARTUP_OPTIONS, propertyOptions } from '#tests/peers/java.node.js';
import { javaBinary } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS, runProgram } from '#tests/processes/child-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

export interface Znode {
  readonly path: string;
  readonly data: string;
  /** The name of the process whose session owns it, or null if it is persistent. */
  readonly owner: string | null;
}

/** The state of ZooKeeper at one point of a run. */
export interface Snapshot {
  readonly znodes: readonly Znode[];
  /** By the name of the process. */
  readonly watches: ReadonlyMap<string, readonly Watch[]>;
}

export interface Launch {
  /** The main class and its arguments. */
  readonly args: readonly string[];
  readonly properties?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** Two brokers may start at once, and each takes several times as long as a ZooKeeper server. */
const TIMEOUT_MS = 3 * HANG_TIMEOUT_MS;
const POLLING = { timeoutMs: TIMEOUT_MS, intervalMs: 200 };
const LOG_TAIL_LINES = 15;
/** Most code runs only at startup, so compiling it, or collecting garbage to make room for its classes, is wasted. */
const JVM_OPTIONS = ['-Xmx192m', '-XX:MetaspaceSize=96m', '-XX:CompileThresholdScaling=5'];
const HOST_NAMES = ['localhost', 'w1', 'w2', 'alice', hostname()];
/** The maximum admits Dubbo's default timeout of 60 s. With these limits, a busy machine causes no election. */
const ENSEMBLE_CONFIG = { maxSessionTimeout: 60_000, initLimit: 60, syncLimit: 60 };

export class Deployment implements AsyncDisposable {
  readonly ensemble: RunningEnsemble;
  /** Our own session, for looking at the tree. */
  readonly client: ZooKeeper;
  readonly directory: string = createTempDirectory();
  readonly processes: JavaProcess[] = [];
  private readonly proxies: TcpProxy[] = [];
  private readonly application: Application;
  private readonly onWait: (description: string) => void;

  private constructor(
    application: Application,
    ensemble: RunningEnsemble,
    client: ZooKeeper,
    onWait: (description: string) => void,
  ) {
    this.application = application;
    this.ensemble = ensemble;
    this.client = client;
    this.onWait = onWait;
    writeFileSync(join(this.directory, 'hosts'), `${LOOPBACK} ${HOST_NAMES.join(' ')}\n`);
  }

  /** @param onWait receives a description of each wait, to show as progress */
  static async start(application: Application, onWait: (description: string) => void = () => {}): Promise<Deployment> {
    onWait('starting the ensemble');
    const ensemble = await startEnsemble(3, { config: ENSEMBLE_CONFIG });
    // Ctrl+C also stops the servers, and the client would warn about that.
    const options = { sessionTimeoutMs: ENSEMBLE_CONFIG.maxSessionTimeout, log: SILENT_LOG };
    const client = await connect(ensemble.connectString, options);
    return new Deployment(application, ensemble, client, onWait);
  }

  /** @param files paths below java/. Their classes are on the class path of every JVM */
  async compile(...files: readonly string[]): Promise<void> {
    this.onWait('compiling the Java programs');
    const sources = files.map((file) => fileURLToPath(new URL(`./java/${file}`, import.meta.url)));
    const compiler = ['com.sun.tools.javac.Main', '-proc:none', '-d', this.directory, ...sources];
    const { exitCode, stderr } = await runProgram(javaBinary, [...this.jvmOptions('javac'), ...compiler]);
    if (exitCode !== 0) throw new Error(`javac failed. It must be that of JDK 25 or later.\n${stderr}`);
  }

  /**
   * Starts a JVM, and does not wait for it.
   * @param describe receives the ZooKeeper address that the process must use
   */
  async launch(name: string, describe: (connectString: string) => Launch): Promise<JavaProcess> {
    const { members } = this.ensemble;
    const member = members[this.processes.length % members.length];
    const tap = new Wiretap();
    const proxy = await TcpProxy.open(Number(member?.connectString.split(':')[1]), {
      createTap: () => tap.createTap(),
    });
    this.proxies.push(proxy);
    const { args, properties, env = {} } = describe(`${LOOPBACK}:${proxy.port}`);
    const jvm = new JavaProcess(name, tap, [...this.jvmOptions(name), ...propertyOptions(properties), ...args], env);
    this.processes.push(jvm);
    return jvm;
  }

  /** Sends a command to one of our Java programs, and returns its reply. */
  async ask(jvm: JavaProcess, command: string): Promise<string> {
    const count = jvm.replies.length;
    jvm.sendLine(command);
    await this.until(`${jvm.name} replies to "${command}"`, () => jvm.replies.length > count);
    return jvm.replies[count] as string;
  }

  /**
   * Polls until the condition holds.
   * @throws {Error} (as a rejection) on timeout, or if a process exits unexpectedly; the message includes the logs
   */
  async until(description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    this.onWait(`waiting until ${description}`);
    const holds = async (): Promise<boolean> => {
      if (await condition()) return true;
      const crashed = this.processes.filter(({ isRunning, mayExit }) => !isRunning && !mayExit);
      if (crashed.length > 0) throw new Error(`a process exited before ${description}.${logTails(crashed)}`);
      return false;
    };
    await eventually(description, holds, () => logTails(this.processes), POLLING);
  }

  /** Has the leader expire the sessions of a process now, as it would after their timeout. */
  async expireSessions({ tap }: JavaProcess): Promise<void> {
    for (const id of [...tap.sessionTimeoutsMs.keys()]) await this.ensemble.expireSession(id);
  }

  /** Returns the znodes at and below `root`, in depth-first order. It is empty if `root` does not exist. */
  async readTree(root = '/'): Promise<Znode[]> {
    await this.client.sync();
    return this.readSubtree(root);
  }

  async snapshot(): Promise<Snapshot> {
    const znodes = await this.readTree();
    const running = this.processes.filter(({ isRunning }) => isRunning);
    return { znodes, watches: new Map(running.map(({ name, tap }) => [name, tap.watches])) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((jvm) => jvm.kill()));
    for (const proxy of this.proxies) await proxy[Symbol.asyncDispose]();
    await this.client.close();
    await this.ensemble.close();
    removeTempDirectory(this.directory);
  }

  private async readSubtree(path: string): Promise<Znode[]> {
    try {
      const [{ data, stat }, { children }] = await Promise.all([
        this.client.getData(path),
        this.client.getChildren(path),
      ]);
      const below = children.sort().map((name) => this.readSubtree(`${path === '/' ? '' : path}/${name}`));
      const znode = { path, data: String(data ?? ''), owner: this.ownerName(stat.ephemeralOwner) };
      return [znode, ...(await Promise.all(below)).flat()];
    } catch (error) {
      if (hasErrorCode(error, ErrorCode.NoNode)) return [];
      throw error;
    }
  }

  private ownerName(sessionId: bigint): string | null {
    if (sessionId === 0n) return null;
    return this.processes.find(({ tap }) => tap.sessionTimeoutsMs.has(sessionId))?.name ?? `0x${hex(sessionId)}`;
  }

  private jvmOptions(name: string): string[] {
    const properties = {
      // This file replaces the system's resolver, so the JVM sends no DNS queries.
      'jdk.net.hosts.file': join(this.directory, 'hosts'),
      'java.net.preferIPv4Stack': 'true',
      'user.home': join(this.directory, `home-${name}`),
      'java.io.tmpdir': this.directory,
      'org.slf4j.simpleLogger.defaultLogLevel': 'warn',
    };
    const classPath = classPathOptions([...applicationJars(this.application), this.directory]);
    return [...FAST_STARTUP_OPTIONS, ...JVM_OPTIONS, ...classPath, ...propertyOptions(properties)];
  }
}

function logTails(processes: readonly JavaProcess[]): string {
  const tail = (log: string): string[] =>
    log
      .split('\n')
      .filter((line) => !/^\s+at |^\s*$/.test(line))
      .slice(-LOG_TAIL_LINES);
  return processes.map(({ name, log }) => `\nThe log of ${name} ends with:\n${tail(log).join('\n')}`).join('');
}
