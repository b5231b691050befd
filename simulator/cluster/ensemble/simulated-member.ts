/** One server of a simulated ensemble: its machine and its process. */
import type { Disk, World } from '#00-introduction/world.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { INITIALIZE_FILE } from '#08-cluster-startup/extensions/missing-data.js';
import { createServerRoles, QuorumPeer, type QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState } from '#14-leader-election/vote.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import type { Database } from '#32-storage/database.js';
import { ensureDirectory } from '#32-storage/startup/data-directories.js';
import { loadConfigurationFromDisk } from '#simulator/cluster/ensemble/config-on-disk.js';
import { instrumentPeer, type TimedPeerEvent } from '#simulator/cluster/ensemble/peer-event.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

export type ServerProcess = QuorumPeer | StandaloneServer;

export interface MemberOptions {
  /** Creates the role for each server state. Default: the real leader, follower and observer. */
  readonly roles?: QuorumPeerOptions['roles'];
  /** Runs the only participant as a standalone server, whose `peer` is always null. Default: false. */
  readonly isStandalone?: boolean;
}

export class SimulatedMember {
  readonly id: ServerId;
  readonly machine: SimulatedMachine;
  /** The events of all its processes, oldest first. */
  readonly events: TimedPeerEvent[] = [];
  /** Whether the current process has loaded its data. */
  isStarted = false;
  /** What its first process starts with. */
  readonly configuration: PeerConfiguration;
  /** Each is called when a process has loaded its data. */
  readonly startListeners: ((database: Database) => void)[] = [];
  /** Null if none is running. */
  process: ServerProcess | null = null;
  /** Gives each standalone server that starts its view of the machine's disk. */
  wrapDisk: (disk: Disk) => Disk = (disk) => disk;
  private readonly simulation: Simulation;
  private readonly options: MemberOptions;
  private stopReason: Error | null = null;

  constructor(simulation: Simulation, configuration: PeerConfiguration, options: MemberOptions = {}) {
    this.simulation = simulation;
    this.options = options;
    this.id = configuration.myId;
    this.configuration = configuration;
    this.machine = simulation.machine(`zoo${this.id}`);
    simulation.onEvent((event) => {
      const isTermination = event.kind === 'crash' || event.kind === 'kill';
      if (isTermination && event.machine === this.machine.name) this.process = null;
    });
  }

  /** The current process; null if none is running. */
  get peer(): QuorumPeer | null {
    return this.process instanceof StandaloneServer ? null : this.process;
  }

  /** The server that handles client requests; null while there is none. */
  get server(): ZooKeeperServer | null {
    return this.process?.server ?? null;
  }

  /** Null unless a process is running and has loaded its data. */
  get database(): Database | null {
    return this.isStarted ? ((this.peer ?? this.server)?.database ?? null) : null;
  }

  get state(): PeerState | 'down' {
    return this.peer?.state ?? 'down';
  }

  /** The id of its leader, which may be its own; null while it is LOOKING or down. */
  get leader(): ServerId | null {
    return this.peer?.currentVote?.leader ?? null;
  }

  /** Why the last process failed to start or stopped itself; otherwise null. */
  get failure(): Error | null {
    return this.stopReason;
  }

  /**
   * Starts a process from the current contents of the disk. It begins with an election.
   * @throws (as a rejection) the errors of `QuorumPeer.start`
   */
  async start(): Promise<void> {
    if (this.process) throw new Error(`server ${this.id} is already running: call crash(), kill() or stop() first`);
    if (!this.machine.isRunning) this.machine.restart();
    const process = this.createProcess(this.machine.world);
    this.process = process;
    this.stopReason = null;
    this.isStarted = false;
    const onExit = (error: Error): void => {
      if (this.process !== process) return;
      this.process = null;
      this.stopReason = error;
    };
    void process.failed.then(onExit);
    await this.simulation
      .runOn(this.machine.name, () => process.start())
      .catch((error: Error) => {
        onExit(error);
        throw error;
      });
    if (this.process !== process) return;
    this.isStarted = true;
    for (const listener of this.startListeners) listener(this.database as Database);
  }

  private createProcess(world: World): ServerProcess {
    const { roles = createServerRoles, isStandalone } = this.options;
    const words = createFourLetterWords();
    if (isStandalone)
      return new StandaloneServer({ ...world, disk: this.wrapDisk(world.disk) }, this.configuration.server, { words });
    return new QuorumPeer(world, this.loadConfiguration(world), {
      words,
      ...instrumentPeer(roles, (event) => {
        // A crash during a disk call unwinds the stack of a process that no longer exists.
        const isAlive = this.machine.isRunning && this.machine.world === world;
        if (isAlive) this.events.push({ ...event, atMs: this.simulation.nowMs });
      }),
    });
  }

  /** With reconfiguration enabled, the configuration comes from the disk. */
  private loadConfiguration({ disk }: World): PeerConfiguration {
    const { configuration } = this;
    // A real process would not inherit what its predecessor has told the verifier.
    if (configuration.quorum instanceof QuorumOracleMaj) configuration.quorum.onFollowerCountChange(0);
    if (!configuration.peer.reconfigEnabled) return configuration;
    try {
      return loadConfigurationFromDisk(disk, configuration);
    } catch (error) {
      // A power loss during the load is not a failure of the server.
      if (this.machine.isRunning) this.stopReason = error as Error;
      throw error;
    }
  }

  /** Lets the next process vote even without data, as an operator can. */
  initialize(): void {
    if (!this.machine.isRunning) this.machine.restart();
    const { disk } = this.machine.world;
    const { dataLogDir } = this.configuration.server;
    ensureDirectory(disk, dataLogDir, true);
    disk.open(`${dataLogDir}/${INITIALIZE_FILE}`, 'create').close();
    disk.syncDirectory(dataLogDir);
  }

  /** Simulates a power loss: data that was not fsynced is partly or wholly lost. */
  crash(): void {
    this.machine.crash();
  }

  /** Kills the process. Data that it has written survives in the page cache. */
  kill(): void {
    this.machine.kill();
  }

  /** Ends the server's role, if it has one, and skips the election in favor of any other voter. */
  mislead(leaderId: ServerId): void {
    this.machine.world.clock.schedule(0, () => {
      const { peer, leader } = this;
      if (!peer || leader === null || leader === leaderId || peer.membership.weightOf(leaderId) === 0) return;
      peer.member.designateLeader(leaderId);
      // Only the main loop knows the running role.
      Reflect.get(peer, 'stateMachine' as string).role?.stop();
    });
  }

  /** Shuts the server down gracefully. */
  async stop(): Promise<void> {
    const { process } = this;
    this.process = null;
    await process?.stop();
  }
}
