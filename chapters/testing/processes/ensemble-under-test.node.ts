/**
 * An ensemble on this machine: ports of its own, a folder for each member, and members that may be Apache's servers or
 * ours, started, killed and started again in any order.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { PeerRole, QuorumServer } from '#14-leader-election/quorum-server.js';
import { serverId } from '#14-leader-election/server-id.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { sendFourLetterWord } from '#testing/clients/four-letter-word.node.js';
import { type ApacheServer, type ApacheServerOptions, startApacheServer } from '#testing/peers/apache-server.node.js';
import { HANG_TIMEOUT_MS } from '#testing/processes/child-process.node.js';
import {
  startZoowalkProcess,
  type ZoowalkProcess,
  type ZoowalkProcessOptions,
} from '#testing/processes/zoowalk-process.node.js';

/** Of a member, where others find it. */
export interface MemberPorts {
  readonly quorumPort: number;
  readonly electionPort: number;
}

export interface EnsembleMember extends MemberPorts {
  readonly id: number;
  readonly role: PeerRole;
  /** Where other members find it. */
  readonly host: string;
  readonly clientPort: number;
  readonly dataDir: string;
}

const HOST = '127.0.0.1';

/** Short, so that a leader without followers gives up soon. */
const DEFAULT_TIMING = { tickTime: '500', initLimit: '6', syncLimit: '4' };

/** Limits for tests that do not wait for a timeout: with these, a busy machine does not cause an extra election. */
export const GENEROUS_LIMITS = { initLimit: '30', syncLimit: '30', maxSessionTimeout: '40000' } as const;

/** Whose server a member is. */
export type Implementation = 'ours' | 'apache';

/** Members of an ensemble, of whom nobody runs yet. */
export class EnsembleUnderTest implements AsyncDisposable {
  readonly members: ReadonlyMap<number, EnsembleMember>;
  readonly verifier: QuorumMaj;
  /** Where a member finds another one, perhaps in several places: for tests that stand between them. */
  portsFor: (id: number, other: EnsembleMember) => readonly MemberPorts[] = (_, other) => [other];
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
   * @param settings other ones than the usual, as in zoo.cfg. With `reconfigEnabled=true` each member keeps its zoo.cfg; with
   *   `observerMasterPort`, on which all members listen, each has an address of its own
   * @param joiningIds those of them that the others don't know yet
   */
  static async plan(
    voters: readonly number[],
    observers: readonly number[] = [],
    settings: Readonly<Record<string, string>> = {},
    joiningIds: readonly number[] = [],
  ): Promise<EnsembleUnderTest> {
    const directory = createTempDirectory();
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

  /** What stands in the zoo.cfg of a member beside its client port and data folder. */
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
    return { ...this.settings, ...Object.fromEntries(servers), ...(isObserver ? { peerType: 'observer' } : {}) };
  }

  /** The line by which a change of the ensemble names a member. */
  serverSpecOf(id: number, role: PeerRole = 'participant'): string {
    const { quorumPort, electionPort, clientPort } = this.member(id);
    return `server.${id}=${HOST}:${quorumPort}:${electionPort}:${role};${HOST}:${clientPort}`;
  }

  private configFileOption(id: number): { readonly configFile?: string } {
    return this.settings.reconfigEnabled === 'true' ? { configFile: join(this.directory, `${id}.cfg`) } : {};
  }

  /** Starts Apache's server as a member, over the data that it had before. It need not serve yet. */
  async startApache(id: number, options: Partial<ApacheServerOptions> = {}): Promise<ApacheServer> {
    const { clientPort, dataDir } = this.member(id);
    const server = await startApacheServer({
      ready: 'running',
      logLevel: 'info',
      ...options,
      properties: {
        // Who finds nobody asks again after a time that doubles, up to a minute: longer than a test waits.
        'zookeeper.fastleader.maxNotificationInterval': '1000',
        // There it is a property, which a line of zoo.cfg would set too late.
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
   * Starts our server as a member, over the data that it had before, whosever server wrote them.
   * @param launchOptions those of learners that are in it
   */
  async startZoowalk(
    id: number,
    launchOptions: Pick<ZoowalkProcessOptions, 'conditions' | 'program'> = {},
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

  /** Where clients find all members. */
  get connectString(): string {
    return this.connectStringOf(...this.members.keys());
  }

  connectStringOf(...ids: readonly number[]): string {
    return ids.map((id) => `${HOST}:${this.member(id).clientPort}`).join(',');
  }

  /** Kills the process that is this member, as `kill -9` does. */
  async kill(id: number): Promise<void> {
    await this.running.get(id)?.[Symbol.asyncDispose]();
    this.running.delete(id);
  }

  /** Tells the process to stop, and waits until it has. */
  async stop(id: number): Promise<void> {
    await this.running.get(id)?.kill('SIGTERM');
    await this.kill(id);
  }

  pidOf(id: number): number {
    const server = this.running.get(id);
    if (!server) throw new Error(`member ${id} does not run`);
    return server.pid;
  }

  /** The member stands still: its connections stay, and it neither reads nor says anything. */
  async pause(id: number): Promise<void> {
    const pid = this.pidOf(id);
    process.kill(pid, 'SIGSTOP');
    await eventually(`member ${id} stands still`, () => isProcessStopped(pid));
  }

  /** What the processes that run now have logged. */
  logText(...ids: readonly number[]): string {
    const selectedIds = ids.length === 0 ? [...this.running.keys()] : ids;
    return selectedIds.map((id) => this.running.get(id)?.logText() ?? '').join('\n');
  }

  /**
   * Waits until all members that run serve clients.
   * @returns the leader
   * @throws {Error} (as a rejection) with their logs: they don't, for as long as a guard waits
   */
  async waitUntilServing(): Promise<number> {
    const ids = [...this.running.keys()];
    let modes: (string | null)[] = [];
    const allAreServing = async (): Promise<boolean> => {
      modes = await Promise.all(ids.map((id) => this.modeOf(id)));
      return modes.includes('leader') && !modes.includes(null);
    };
    await eventually(`members ${ids} serve`, allAreServing, () => `${modes}\n${this.logText()}`);
    return ids[modes.indexOf('leader')] as number;
  }

  /**
   * What `srvr` says that the member is: leader, follower, observer; null when it does not serve.
   * @param timeoutMs the default suits polling. A test that asks only once needs longer, since a busy server answers late
   */
  async modeOf(id: number, timeoutMs = 1000): Promise<string | null> {
    const reply = await sendFourLetterWord(this.member(id).clientPort, 'srvr', HOST, timeoutMs).catch(() => '');
    return /^Mode: (\w+)$/m.exec(reply)?.[1] ?? null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.running.keys()]) await this.kill(id);
    removeTempDirectory(this.directory);
  }
}

/**
 * Waits until something is so.
 * @param describeState what is there instead, for the message
 * @throws {Error} (as a rejection) it is not, for as long as a guard waits
 */
export async function eventually(
  description: string,
  condition: () => boolean | Promise<boolean>,
  describeState: () => unknown = () => '',
): Promise<void> {
  const deadlineMs = performance.now() + HANG_TIMEOUT_MS;
  while (!(await condition())) {
    if (performance.now() > deadlineMs)
      throw new Error(`waited ${HANG_TIMEOUT_MS} ms until ${description}: ${describeState()}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Whether each thread of a process has stopped: one that works may go on for a moment after the signal. */
function isProcessStopped(pid: number): boolean {
  if (process.platform !== 'linux') return true;
  const threads = `/proc/${pid}/task`;
  return readdirSync(threads).every((id) => {
    const stat = readFileSync(`${threads}/${id}/stat`, 'utf8');
    // The state stands behind the name, in which anything may be.
    return /^ [Tt]/.test(stat.slice(stat.lastIndexOf(')') + 1));
  });
}

function toQuorumServer({ id, role, host, quorumPort, electionPort }: EnsembleMember): QuorumServer {
  const address = { quorum: { host, port: quorumPort }, election: { host, port: electionPort } };
  return { id: serverId(BigInt(id)), role, addresses: [address], clientAddress: null };
}
