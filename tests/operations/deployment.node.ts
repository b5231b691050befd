/** An ensemble as its operator sees it: which members exist, which server each one runs, and where its files and ports are. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateDigest } from '#03-acl/auth-providers.js';
import { INITIALIZE_FILE } from '#08-cluster-startup/extensions/missing-data.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { DATA_MISSING_FILE } from '#32-storage/startup/data-missing.js';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { openSession, type RawSession, type SessionOptions } from '#tests/clients/raw-session.node.js';
import { Violation, waitUntilResolved, withDeadline } from '#tests/faults/violation.node.js';
import { enableQuorumTls } from '#tests/operations/quorum-tls.node.js';
import { OBSERVER, quorumSize, SequenceError, SPARE, type Step, VOTERS, votersAmong } from '#tests/operations/steps.js';
import type { ApacheServer } from '#tests/peers/apache-server.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import type { ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

/** The Node.js arguments that run `zoowalk`, or Apache's server. */
export type Program = readonly string[] | 'apache';

/** An abandoned session must not expire, because that is a write, and some procedures need an idle ensemble. */
const SESSION_TIMEOUT_MS = 3_600_000;
/** Apache keeps its last 500 transactions in memory, however large they are. */
const APACHE_HEAP_MB = 1024;

const SETTINGS = {
  ...GENEROUS_LIMITS,
  maxSessionTimeout: String(SESSION_TIMEOUT_MS),
  // Only processes fail here, so the page cache is as good as the disk.
  forceSync: 'no',
  // Allows a reconfig without a superuser.
  skipACL: 'yes',
  // Backups and restores need one.
  'DigestAuthenticationProvider.superDigest': generateDigest('root:secret'),
  'admin.enableServer': 'true',
  'admin.serverAddress': '127.0.0.1',
  'admin.snapshot.enabled': 'true',
  'admin.restore.enabled': 'true',
  'admin.rateLimiterIntervalInMS': '0',
};

export class Deployment implements AsyncDisposable {
  readonly members: number[] = [...VOTERS, OBSERVER];
  /** The running members that have joined the ensemble. */
  readonly serving = new Set<number>();
  /** The output of each member's stopped processes. */
  readonly logs = new Map<number, string>();
  readonly adminPorts = new Map<number, number>();
  private readonly servers: EnsembleUnderTest;
  private readonly program: Program;
  private readonly hasSeparateLogs: boolean;
  private readonly processes = new Map<number, ApacheServer | ZoowalkProcess>();
  private readonly exited = new WeakSet<ApacheServer | ZoowalkProcess>();
  private readonly swapped = new Set<number>();

  private constructor(servers: EnsembleUnderTest, program: Program, hasSeparateLogs: boolean) {
    this.servers = servers;
    this.program = program;
    this.hasSeparateLogs = hasSeparateLogs;
    const { host, quorumPort, electionPort } = servers.member(SPARE);
    servers.settingsFor = (id) => ({
      'admin.serverPort': String(this.adminPorts.get(id)),
      ...(hasSeparateLogs && { dataLogDir: this.dataLogDir(id) }),
      ...(this.members.includes(SPARE) && { [`server.${SPARE}`]: `${host}:${quorumPort}:${electionPort}:participant` }),
    });
  }

  /** Configures the members as the sequence demands. None runs yet. */
  static async plan(steps: readonly Step[], program: Program): Promise<Deployment> {
    const overrides = steps.filter(({ name }) => name === 'set').map(({ argument }) => argument.split('='));
    const settings = { ...SETTINGS, ...Object.fromEntries(overrides) };
    const servers = await EnsembleUnderTest.plan([...VOTERS, SPARE], [OBSERVER], settings, [SPARE]);
    const hasSeparateLogs = steps.some(({ name }) => name === 'separate-logs');
    const hasTls = steps.some(({ name }) => name === 'quorum-tls');
    // Unlike a second loopback address, this works on macOS.
    if (hasTls) Object.assign(servers.member(SPARE), { host: 'localhost' });
    const deployment = new Deployment(servers, program, hasSeparateLogs);
    if (hasTls) enableQuorumTls(servers);
    for (const id of servers.members.keys()) {
      deployment.adminPorts.set(id, await freePort());
      deployment.removeFiles(id);
    }
    return deployment;
  }

  get running(): number[] {
    return this.members.filter((id) => this.processes.has(id));
  }

  get hasQuorum(): boolean {
    return this.isQuorum(this.running);
  }

  programOf(id: number): Program {
    return this.swapped.has(id) ? 'apache' : this.program;
  }

  dataDir(id: number): string {
    return this.servers.member(id).dataDir;
  }

  dataLogDir(id: number): string {
    return this.hasSeparateLogs ? join(this.dataDir(id), 'logs') : this.dataDir(id);
  }

  snapshotDirectory(id: number): string {
    return join(this.dataDir(id), VERSION_DIR);
  }

  logDirectory(id: number): string {
    return join(this.dataLogDir(id), VERSION_DIR);
  }

  connect(id: number, options: SessionOptions = {}): Promise<RawSession> {
    return openSession(this.servers.member(id).clientPort, { timeoutMs: SESSION_TIMEOUT_MS, ...options });
  }

  /** Starts a bare quorum first, so that the sequence decides who takes part in the election, and not the speed of startup. */
  async start(ids: readonly number[]): Promise<void> {
    this.requireStopped(ids);
    if (ids.some((id) => !this.members.includes(id)))
      throw new SequenceError(`member ${SPARE} needs the add step first`);
    const electors = ids.filter((_, index) => !this.isQuorum([...this.running, ...ids.slice(0, index)]));
    // As the manual says, an empty member that completes a survivor's quorum needs this file.
    if ([...this.running, ...electors].some((id) => !this.isEmpty(id))) {
      for (const id of electors.filter((each) => this.isEmpty(each))) {
        mkdirSync(this.logDirectory(id), { recursive: true });
        writeFileSync(join(this.logDirectory(id), '..', INITIALIZE_FILE), '');
      }
    }
    for (const group of [electors, ids.slice(electors.length)]) {
      const launches = group.map((id) => this.launch(id));
      // If one fails, the others must not be left starting in the background.
      await Promise.allSettled(launches);
      await Promise.all(launches);
      if (this.hasQuorum) await this.waitForLeader();
    }
  }

  private isEmpty(id: number): boolean {
    const directory = this.snapshotDirectory(id);
    const names = existsSync(directory) ? readdirSync(directory) : [];
    return names.length === 0 || names.includes(DATA_MISSING_FILE);
  }

  async stop(ids: readonly number[], signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.assertNoneExited();
    await withDeadline('shutdown', HANG_TIMEOUT_MS, this.terminate(ids, signal));
    if (this.hasQuorum) await this.waitForLeader();
    else this.serving.clear();
  }

  async restart(ids: readonly number[]): Promise<void> {
    await this.stop(ids);
    await this.start(ids);
  }

  swap(ids: readonly number[]): void {
    this.requireStopped(ids);
    for (const id of ids) if (!this.swapped.delete(id)) this.swapped.add(id);
  }

  wipe(ids: readonly number[]): void {
    this.requireStopped(ids);
    for (const id of ids) this.removeFiles(id);
  }

  /** Leaves the member with empty version-2 directories, even if it is running. */
  removeFiles(id: number): void {
    for (const directory of [this.snapshotDirectory(id), this.logDirectory(id)]) {
      mkdirSync(directory, { recursive: true });
      for (const name of readdirSync(directory)) removeTree(join(directory, name));
    }
  }

  async addSpare(): Promise<void> {
    if (this.members.includes(SPARE)) throw new SequenceError(`member ${SPARE} has already been added`);
    const { reconfigEnabled, sslQuorum } = this.servers.configOf(SPARE);
    const admitsOnlyMembers = sslQuorum === 'true' && this.program !== 'apache';
    if (reconfigEnabled === 'true' && admitsOnlyMembers) await this.reconfigureSpare('observer');
    this.members.push(SPARE);
    if (reconfigEnabled !== 'true') return this.restart([...this.running, SPARE]);
    await this.start([SPARE]);
    await this.reconfigureSpare('participant');
  }

  async removeSpare(): Promise<void> {
    if (!this.members.includes(SPARE)) throw new SequenceError(`member ${SPARE} needs the add step first`);
    const isDynamic = this.servers.configOf(SPARE).reconfigEnabled === 'true';
    if (isDynamic) await this.reconfigureSpare(null);
    this.members.splice(this.members.indexOf(SPARE), 1);
    await this.terminate([SPARE], 'SIGTERM');
    // To return, it needs a new zoo.cfg that lists it.
    removeTree(this.servers.configFileOf(SPARE));
    await (isDynamic ? this.waitForLeader() : this.restart(this.running));
  }

  /** As the manual says, reads the configuration to learn the outcome, because a change can cause an election. */
  private async reconfigureSpare(role: PeerRole | null): Promise<void> {
    const joiningServers = role && this.servers.serverSpecOf(SPARE, role);
    const change = { joiningServers, leavingServers: role ? null : `${SPARE}`, newMembers: null, curConfigId: -1n };
    const leader = await this.waitForLeader();
    if (role === null) this.serving.delete(SPARE);
    using session = await this.connect(leader);
    const result = await session.ok('reconfig', change).then(() => 'OK', String);
    const readers = role ? this.running : this.running.filter((id) => id !== SPARE);
    await waitUntilResolved('membership', HANG_TIMEOUT_MS, async () => {
      const roles = await Promise.all(readers.map((id) => this.spareRoleAt(id).catch(String)));
      return roles.every((each) => each === role) ? null : `reconfig returned ${result}, and the members say ${roles}`;
    });
    if (role) await this.waitForLeader();
  }

  private async spareRoleAt(id: number): Promise<string | null> {
    using session = await this.connect(id);
    const { data } = await session.ok('getData', { path: '/zookeeper/config', watch: false });
    return new RegExp(`server.${SPARE}=.*(observer|participant)`).exec(String(data))?.[1] ?? null;
  }

  /**
   * Waits until every running member serves clients, and returns the leader.
   * @throws {Violation} (as a rejection) on timeout, or as soon as a member has exited
   */
  async waitForLeader(): Promise<number> {
    if (!this.hasQuorum) throw new SequenceError('no quorum is running; start more voters first');
    const { running } = this;
    let modes: (string | null)[] = [];
    await waitUntilResolved('availability', HANG_TIMEOUT_MS, async () => {
      this.assertNoneExited();
      modes = await Promise.all(running.map((id) => this.servers.modeOf(id)));
      if (modes.includes('leader') && !modes.includes(null)) return null;
      return running.map((id, index) => `member ${id} is ${modes[index] ?? 'not serving'}`).join(', ');
    });
    for (const id of running) this.serving.add(id);
    return running[modes.indexOf('leader')] as number;
  }

  /** Ends the processes of those members that are running, and keeps their logs. */
  async terminate(ids: readonly number[], signal: NodeJS.Signals): Promise<void> {
    const terminateOne = async (id: number): Promise<void> => {
      const server = this.processes.get(id);
      if (!server) return;
      this.serving.delete(id);
      await server.kill(signal);
      this.processes.delete(id);
      this.logs.set(id, `${this.logs.get(id) ?? ''}${server.logText()}=== ${signal}\n`);
      await this.servers.kill(id);
    };
    await Promise.all(ids.map(terminateOne));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.servers[Symbol.asyncDispose]();
  }

  private async launch(id: number): Promise<void> {
    const program = this.programOf(id);
    const starting =
      program === 'apache'
        ? this.servers.startApache(id, { heapMb: APACHE_HEAP_MB })
        : this.servers.startZoowalk(id, { program });
    const server = await starting.catch((error: Error) => {
      throw new Violation('startup', `member ${id}: ${error.message}`);
    });
    this.processes.set(id, server);
    void server.exited.then(() => this.exited.add(server));
  }

  private isQuorum(ids: readonly number[]): boolean {
    return votersAmong(ids).length >= quorumSize(this.members);
  }

  private assertNoneExited(): void {
    for (const [id, server] of this.processes) {
      if (this.exited.has(server)) throw new Violation('availability', `member ${id} exited:\n${server.logText()}`);
    }
  }

  private requireStopped(ids: readonly number[]): void {
    const running = ids.find((id) => this.processes.has(id));
    if (running !== undefined) throw new SequenceError(`member ${running} is running; stop it first`);
  }
}
