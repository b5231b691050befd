/**
 * A local test ensemble with its own ports and data directories. Each member can be an Apache or Zoowalk process, and
 * can be started, killed and restarted in any order.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { INITIALIZE_FILE } from '#08-cluster-startup/extensions/missing-data.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { PeerRole, QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { readMode } from '#tests/clients/four-letter-word.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { type ApacheServer, type ApacheServerOptions, startApacheServer } from '#tests/peers/apache-server.node.js';
import {
  startZoowalkProcess,
  type ZoowalkProcess,
  type ZoowalkProcessOptions,
} from '#tests/processes/zoowalk-process.node.js';

/** The ports on which peers reach a member. */
export interface MemberPorts {
  readonly quorumPort: number;
  readonly electionPort: number;
}

export interface EnsembleMember extends MemberPorts {
  readonly id: number;
  readonly role: PeerRole;
  /** The address at which peers reach the member. */
  readonly host: string;
  readonly clientPort: number;
  readonly dataDir: string;
}

const HOST = '127.0.0.1';

/** Short timeouts, so that a leader without a quorum steps down quickly. */
const DEFAULT_TIMING = { tickTime: '500', initLimit: '6', syncLimit: '4' };

/** Limits for tests that do not wait for a timeout: with these, a busy machine does not cause an extra election. */
export const GENEROUS_LIMITS = { initLimit: '30', syncLimit: '30', maxSessionTimeout: '40000' } as const;

/** Which server implementation a member runs. */
export type Implementation = 'ours' | 'apache';

/** The members of an ensemble. None runs until it is started. */
export class EnsembleUnderTest implements AsyncDisposable {
  readonly members: ReadonlyMap<number, EnsembleMember>;
  readonly verifier: QuorumMaj;
  /** The ports that member `id` uses to reach another member. Override it to insert proxies or multiple addresses. */
  portsFor: (id: number, other: EnsembleMember) => readonly MemberPorts[] = (_, other) => [other];
  /** The zoo.cfg settings of a single member, such as its key store. */
  settingsFor: (id: number) => Readonly<Record<string, string>> = () => ({});
  private readonly directory: string;
  private readonly settings: Record<string, string>;
  private readonly joiningIds: readonly number[];
  private readonly running = new Map<number, ApacheServer | ZoowalkProcess>();

  private constructor(
    directory: string,
    members: readonly EnsembleMember[],
    settings: Record<string, string>,
    joiningIds: readonly number[],
  ) {
    this.directory = directory;
    this.settings = settings;
    this.joiningIds = joiningIds;
    this.members = new Map(members.map((member) => [member.id, member]));
    this.verifier = new QuorumMaj(members.map(toQuorumServer));
  }

  /**
   * @param settings zoo.cfg overrides. With `reconfigEnabled=true`, each member keeps its zoo.cfg across restarts. With
   * `observerMasterPort`, on which all members listen, each gets its own loopback address
   * @param joiningIds members that are not yet in the others' configuration
   * @param parentDirectory holds the members' files. Default: the system's temporary directory
   */
  static async plan(
    voters: readonly number[],
    observers: readonly number[] = [],
    settings: Readonly<Record<string, string>> = {},
    joiningIds: readonly number[] = [],
    parentDirectory?: string,
  ): Promise<EnsembleUnderTest> {
    const directory = createTempDirectory(parentDirectory);
    const members: EnsembleMember[] = [];
    for (const id of [...voters, ...observers]) {
      members.push({
        id,
        role: voters.includes(id) ? 'participant' : 'observer',
        host: settings.observerMasterPort === undefined ? HOST : `127.0.0.${id}`,
        quorumPort: await freePort(),
        electionPort: await freePort(),
        clientPort: await freePort(),
        dataDir: join(directory, String(id)),
      });
    }
    return new EnsembleUnderTest(directory, members, { ...DEFAULT_TIMING, ...settings }, joiningIds);
  }

  member(id: number): EnsembleMember {
    const member = this.members.get(id);
    if (!member) throw new Error(`the ensemble has no member ${id}`);
    return member;
  }

  /** Lets a member vote at its next start even without data, as an operator can. */
  initialize(id: number): void {
    const { dataDir } = this.member(id);
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, INITIALIZE_FILE), '');
  }

  /** Returns a member's zoo.cfg settings, except its client port and data directory. */
  configOf(id: number): Record<string, string> {
    const knownMembers = [...this.members.values()].filter(
      (member) => member.id === id || !this.joiningIds.includes(member.id),
    );
    const servers = knownMembers.map((member) => {
      const portSets = member.id === id ? [member] : this.portsFor(id, member);
      const addresses = portSets.map(
        (ports) => `${member.host}:${ports.quorumPort}:${ports.electionPort}:${member.role}`,
      );
      return [`server.${member.id}`, addresses.join('|')];
    });
    const isObserver = this.member(id).role === 'observer';
    return {
      ...this.settings,
      ...this.settingsFor(id),
      ...Object.fromEntries(servers),
      ...(isObserver ? { peerType: 'observer' } : {}),
    };
  }

  /** Returns the server specification that identifies a member in a reconfig. */
  serverSpecOf(id: number, role: PeerRole = 'participant'): string {
    const { host, quorumPort, electionPort, clientPort } = this.member(id);
    return `server.${id}=${host}:${quorumPort}:${electionPort}:${role};${HOST}:${clientPort}`;
  }

  /** The path of a member's zoo.cfg with `reconfigEnabled=true`. A test may write the file before the first start. */
  configFileOf(id: number): string {
    return join(this.directory, `${id}.cfg`);
  }

  private configFileOption(id: number): { readonly configFile?: string } {
    return this.settings.reconfigEnabled === 'true' ? { configFile: this.configFileOf(id) } : {};
  }

  /** Starts Apache's server as this member, on its existing data. Does not wait until it serves clients. */
  async startApache(id: number, options: Partial<ApacheServerOptions> = {}): Promise<ApacheServer> {
    const { clientPort, dataDir } = this.member(id);
    const server = await startApacheServer({
      ready: 'running',
      logLevel: 'info',
      ...options,
      properties: {
        // By default the notification backoff doubles up to a minute, which is longer than a test waits.
        'zookeeper.fastleader.maxNotificationInterval': '1000',
        // Apache reads this system property before it loads zoo.cfg.
        ...(this.settings.skipACL && { 'zookeeper.skipACL': this.settings.skipACL }),
        ...options.properties,
      },
      myId: id,
      port: clientPort,
      dataDir,
      config: this.configOf(id),
      ...this.configFileOption(id),
    });
    this.running.set(id, server);
    return server;
  }

  /**
   * Starts Zoowalk as this member, on its existing data, whichever implementation wrote it.
   * @param launchOptions selects lab files, another build or environment variables
   */
  async startZoowalk(
    id: number,
    launchOptions: Pick<ZoowalkProcessOptions, 'conditions' | 'env' | 'program' | 'nodePath' | 'startedPattern'> = {},
  ): Promise<ZoowalkProcess> {
    const { clientPort, dataDir } = this.member(id);
    const config = this.configOf(id);
    const server = await startZoowalkProcess({
      myId: id,
      port: clientPort,
      dataDir,
      config,
      ...launchOptions,
      ...this.configFileOption(id),
    });
    this.running.set(id, server);
    return server;
  }

  start(id: number, implementation: Implementation): Promise<ApacheServer | ZoowalkProcess> {
    return implementation === 'ours' ? this.startZoowalk(id) : this.startApache(id);
  }

  /** The connect string for all members. */
  get connectString(): string {
    return this.connectStringOf(...this.members.keys());
  }

  connectStringOf(...ids: readonly number[]): string {
    return ids.map((id) => `${HOST}:${this.member(id).clientPort}`).join(',');
  }

  /** Kills the member's process with SIGKILL. */
  async kill(id: number): Promise<void> {
    await this.running.get(id)?.[Symbol.asyncDispose]();
    this.running.delete(id);
  }

  /** Sends SIGTERM and waits for the exit. */
  async stop(id: number): Promise<void> {
    await this.running.get(id)?.kill('SIGTERM');
    await this.kill(id);
  }

  pidOf(id: number): number {
    const server = this.running.get(id);
    if (!server) throw new Error(`member ${id} is not running`);
    return server.pid;
  }

  /** Pauses the member with SIGSTOP. Its connections stay open, but it neither reads nor writes. */
  pause(id: number): Promise<void> {
    return pauseProcess(this.pidOf(id));
  }

  /** Whether one of the member's transaction logs contains the text, such as a path or a znode's data. */
  hasLogged(id: number, text: string): boolean {
    const directory = join(this.member(id).dataDir, 'version-2');
    return readdirSync(directory).some(
      (name) => name.startsWith('log.') && readFileSync(join(directory, name)).includes(text),
    );
  }

  /** Returns the logs of the running processes. */
  logText(...ids: readonly number[]): string {
    const selectedIds = ids.length === 0 ? [...this.running.keys()] : ids;
    return selectedIds.map((id) => this.running.get(id)?.logText() ?? '').join('\n');
  }

  /**
   * Waits until all running members serve clients.
   * @returns the leader's ID
   * @throws {Error} (as a rejection) on timeout; the message includes their logs
   */
  async waitUntilServing(): Promise<number> {
    const ids = [...this.running.keys()];
    let modes: (string | null)[] = [];
    const allAreServing = async (): Promise<boolean> => {
      modes = await Promise.all(ids.map((id) => this.modeOf(id)));
      return modes.includes('leader') && !modes.includes(null);
    };
    await eventually(`members ${ids} are serving`, allAreServing, () => `${modes}\n${this.logText()}`);
    return ids[modes.indexOf('leader')] as number;
  }

  /** Returns the member's mode, as `readMode` does. */
  modeOf(id: number, timeoutMs?: number): Promise<string | null> {
    return readMode(this.member(id).clientPort, timeoutMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.running.keys()]) await this.kill(id);
    removeTempDirectory(this.directory);
  }
}

export async function pauseProcess(pid: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  await eventually(`process ${pid} is paused`, () => isProcessStopped(pid));
}

/** Whether all of a process's threads have stopped. A running thread may continue briefly after the signal. */
function isProcessStopped(pid: number): boolean {
  if (process.platform !== 'linux') return true;
  const threads = `/proc/${pid}/task`;
  return readdirSync(threads).every((id) => {
    const stat = readFileSync(`${threads}/${id}/stat`, 'utf8');
    // The state follows the command name, which can contain any character.
    return /^ [Tt]/.test(stat.slice(stat.lastIndexOf(')') + 1));
  });
}

function toQuorumServer({ id, role, host, quorumPort, electionPort }: EnsembleMember): QuorumServer {
  const address = { quorum: { host, port: quorumPort }, election: { host, port: electionPort } };
  return { id: serverId(BigInt(id)), role, addresses: [address], clientAddress: null };
}
