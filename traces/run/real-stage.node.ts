/** Runs a scenario's script on real processes, which a `Launcher` starts. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import type { InteractiveProcess } from '#tests/processes/interactive-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';
import type { Scenario } from '../scenario.js';
import { ProxiedLink } from './proxied-link.node.js';
import type { Client, ClientOptions, EndStall, Link, RecipeClient, SlowPart, Stage } from './stage.js';

/** Starts the processes of one implementation. */
export interface Launcher {
  readonly isApache: boolean;
  startServer(name: string, files: ServerFiles): Promise<ServerProcess>;
  /** @param args those of zkCli.sh */
  startShell(name: string, args: readonly string[]): Promise<InteractiveProcess>;
  invokeMBeans?(pid: number, operation: string): Promise<void>;
  /** @param args the server and the session timeout */
  startRecipeClient(name: string, args: readonly string[]): Promise<InteractiveProcess>;
  /** Called by `Stage.record`, with the names of the running processes. */
  record(running: readonly string[]): Promise<void>;
  /** Suspends all threads of a server. Windows has no SIGSTOP, so that is left to whatever traces the server. */
  pause(name: string): Promise<void>;
  stall(name: string, part: SlowPart): Promise<EndStall>;
}

export interface ServerProcess extends AsyncDisposable {
  readonly pid: number;
  readonly exited: Promise<unknown>;
  logText(): string;
}

export interface ServerFiles {
  readonly port: number;
  readonly dataDir: string;
  readonly configFile: string;
  readonly config: Readonly<Record<string, string>>;
  readonly myId: number;
}

const HOST = '127.0.0.1';
/** Scripts break connections on purpose. */
const TICK_TIME_MS = 2000;
/** A day, so that neither a slow machine nor a reader at a breakpoint ends a session or dissolves a quorum. */
export const PATIENCE_MS = 86_400_000;

const PATIENT_SETTINGS: Readonly<Record<string, string>> = {
  tickTime: String(TICK_TIME_MS),
  initLimit: String(PATIENCE_MS / TICK_TIME_MS),
  syncLimit: String(PATIENCE_MS / TICK_TIME_MS),
  maxSessionTimeout: String(PATIENCE_MS),
};

export class RealStage implements Stage, AsyncDisposable {
  private readonly scenario: Scenario;
  private readonly ensemble: EnsembleUnderTest;
  private readonly launcher: Launcher;
  private readonly timeoutMs: number;
  private readonly running = new Map<string, AsyncDisposable>();
  /** Set when a server exits that the script has not killed. */
  private crash: Error | null = null;

  private constructor(scenario: Scenario, ensemble: EnsembleUnderTest, launcher: Launcher, timeoutMs: number) {
    this.scenario = scenario;
    this.ensemble = ensemble;
    this.launcher = launcher;
    this.timeoutMs = timeoutMs;
  }

  /** @param timeoutMs the longest that the script may wait for one thing */
  static async create(scenario: Scenario, launcher: Launcher, timeoutMs: number = PATIENCE_MS): Promise<RealStage> {
    const { voters, observers, joining, observerMaster } = scenario.ensemble ?? { voters: [1] };
    const ensemble = await EnsembleUnderTest.plan(
      voters,
      observers,
      { ...PATIENT_SETTINGS, ...scenario.config },
      joining,
    );
    if (observerMaster !== undefined) {
      // All members share one address, so only one of them can listen on this port.
      const setting = { observerMasterPort: String(await freePort()) };
      ensemble.settingsFor = (id) => (id === observerMaster || observers?.includes(id) ? setting : {});
    }
    return new RealStage(scenario, ensemble, launcher, timeoutMs);
  }

  get isApache(): boolean {
    return this.launcher.isApache;
  }

  get connectString(): string {
    return this.ensemble.connectString;
  }

  record(): Promise<void> {
    return this.launcher.record([...this.running.keys()]);
  }

  async start(id: number): Promise<void> {
    const { clientPort: port, dataDir } = this.ensemble.member(id);
    const config = this.ensemble.configOf(id);
    if (this.scenario.ensemble === undefined) delete config[`server.${id}`];
    const files = { port, dataDir, config, configFile: this.ensemble.configFileOf(id), myId: id };
    const name = nameOf(id);
    const server = await this.launcher.startServer(name, files);
    this.running.set(name, server);
    void server.exited.then(() => {
      if (this.running.get(name) === server) this.crash ??= new Error(`${name} has exited:\n${server.logText()}`);
    });
  }

  initialize(id: number): void {
    this.ensemble.initialize(id);
  }

  async untilServing(...ids: readonly number[]): Promise<void> {
    for (const id of ids)
      await this.until(`${nameOf(id)} serves`, async () => (await this.ensemble.modeOf(id)) !== null);
  }

  async untilOneLeads(...ids: readonly number[]): Promise<number> {
    let modes: (string | null)[] = [];
    await this.until('a new leader serves', async () => {
      modes = await Promise.all(ids.map((id) => this.ensemble.modeOf(id)));
      return modes.includes('leader');
    });
    return ids[modes.indexOf('leader')] as number;
  }

  /** The first quorum needs the vote of each of its members, so timing cannot change who leads. */
  async startAll(): Promise<void> {
    const { voters = [1], observers = [], joining = [] } = this.scenario.ensemble ?? {};
    const isMember = (id: number): boolean => !joining.includes(id);
    const others = voters.filter(isMember).toSorted((a, b) => a - b);
    const quorum = others.splice(Math.ceil(others.length / 2) - 1);
    for (const ids of [quorum, [...others, ...observers.filter(isMember)]]) {
      for (const id of ids) await this.start(id);
      await this.untilServing(...ids);
    }
  }

  async kill(process: number | string): Promise<void> {
    const name = typeof process === 'number' ? nameOf(process) : process;
    const victim = this.running.get(name);
    this.running.delete(name);
    await victim?.[Symbol.asyncDispose]();
  }

  pause(id: number): Promise<void> {
    return this.launcher.pause(nameOf(id));
  }

  stall(id: number, part: SlowPart): Promise<EndStall> {
    return this.launcher.stall(nameOf(id), part);
  }

  async link(followerId: number, leaderId: number): Promise<Link> {
    const link = await ProxiedLink.open(this.ensemble.member(leaderId).quorumPort, this);
    this.running.set(`${nameOf(followerId)}'s link to ${nameOf(leaderId)}`, link);
    const { portsFor } = this.ensemble;
    this.ensemble.portsFor = (id, other) =>
      id === followerId && other.id === leaderId ? [{ ...other, quorumPort: link.port }] : portsFor(id, other);
    return link;
  }

  async connect(id: number, options: ClientOptions = {}): Promise<Client> {
    const { name = 'client', sessionTimeoutMs = PATIENCE_MS, otherServers = [] } = options;
    const server = this.ensemble.connectStringOf(id, ...otherServers);
    const shell = await this.launcher.startShell(name, [
      '-server',
      server,
      '-timeout',
      String(sessionTimeoutMs),
      '-waitforconnection',
    ]);
    return this.drive(name, shell);
  }

  async connectRecipes(id: number, name: string): Promise<RecipeClient> {
    const proxy = await TcpProxy.open(this.ensemble.member(id).clientPort);
    this.running.set(`${name}'s proxy`, proxy);
    const args = [`${HOST}:${proxy.port}`, String(PATIENCE_MS)];
    const client = await this.drive(name, await this.launcher.startRecipeClient(name, args));
    return {
      ...client,
      sendAndHoldReply: (command) => {
        const { interferences } = proxy;
        proxy.block('fromTarget');
        client.send(command);
        return this.until(`the server replies to ${name}`, () => proxy.interferences > interferences);
      },
      disconnect: () => proxy.acceptAndDrop(),
      heal: () => proxy.heal(),
    };
  }

  private async drive(name: string, shell: InteractiveProcess): Promise<Client> {
    this.running.set(name, shell);
    const waitFor = (pattern: RegExp): Promise<string> =>
      shell.waitFor(pattern, this.timeoutMs).catch((error: Error) => {
        throw this.crash ?? new Error(`${name} got no reply\n${error.message}`);
      });
    // Without a terminal, a shell prints no prompt. It answers `version` by itself, once the previous command has ended.
    const untilIdle = (): Promise<string> => {
      shell.sendLine('version');
      return waitFor(/CLI version: .*\n/);
    };
    await untilIdle();
    return {
      send: shell.sendLine,
      waitFor,
      run: (command) => {
        shell.sendLine(command);
        return untilIdle();
      },
    };
  }

  async openSession(id: number): Promise<ZooKeeper> {
    const limits = {
      sessionTimeoutMs: PATIENCE_MS,
      connectTimeoutMs: this.timeoutMs,
      requestTimeoutMs: this.timeoutMs,
    };
    const session = await connect(this.ensemble.connectStringOf(id), { ...limits, log: SILENT_LOG });
    // Its server is killed at the same time, so the close does not wait for a reply.
    const abandon = (): Promise<void> => session.close({ signal: AbortSignal.abort() });
    this.running.set(`session ${session.sessionId}`, { [Symbol.asyncDispose]: abandon });
    return session;
  }

  fourLetterWord(id: number, word: string): Promise<string> {
    return sendFourLetterWord(this.ensemble.member(id).clientPort, word, HOST, this.timeoutMs);
  }

  async invokeMBeans(id: number, operation: string): Promise<void> {
    const { pid } = this.running.get(nameOf(id)) as ServerProcess;
    await this.launcher.invokeMBeans?.(pid, operation);
  }

  dataFiles(id: number): string[] {
    return readdirSync(join(this.ensemble.member(id).dataDir, 'version-2')).filter((name) =>
      /^(?:log|snapshot)\./.test(name),
    );
  }

  hasLogged(id: number, text: string): boolean {
    return this.ensemble.hasLogged(id, text);
  }

  async until(description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const holds = async (): Promise<boolean> => {
      if (await condition()) return true;
      if (this.crash) throw this.crash;
      return false;
    };
    await eventually(description, holds, undefined, { timeoutMs: this.timeoutMs });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.running.keys()].map((name) => this.kill(name)));
    await this.ensemble[Symbol.asyncDispose]();
  }
}

const nameOf = (id: number): string => `zoo${id}`;
