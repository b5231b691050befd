/**
 * A simulated standalone server with its clients. The tests, the lab grader and the site all use it.
 *
 *     const zoo = new SimulatedServer({ seed: 7 });
 *     await zoo.settle(zoo.start());
 *     const alice = await zoo.settle(zoo.connect('alice'));
 *     await zoo.settle(alice.create('/a', 'x'));
 *     zoo.crash();
 *     await zoo.settle(zoo.restart());
 *     console.log(zoo.formatTranscript());
 *
 * Nothing happens unless the simulation runs. `settle` runs it until a promise settles, `step` until the transcript has
 * a new entry, and `zoo.simulation` offers finer control. Inject a fault through the component that it affects:
 * `zoo.machine.disk.faults`, `zoo.simulation.network`, `zoo.machine.freeze(ms)`, `zoo.simulation.machine('alice')`.
 */

import type { Disk } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { type ConnectOptions, connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { type FileView, type NodeView, toFileViews, toNodeViews } from '#simulator/cluster/server/data-views.js';
import { Transcript, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { type RunLimits, Simulation } from '#simulator/world/simulation.js';

export type { ZooKeeper };

export interface SimulatedServerOptions {
  /** An integer. The same seed gives the same run. */
  readonly seed: number;
  /** Overrides of Apache ZooKeeper's defaults. */
  readonly config?: Partial<ServerConfig>;
  /** The initial network conditions, which can be changed later. Default: `DEFAULT_NETWORK`. */
  readonly network?: Partial<NetworkConditions>;
}

const SERVER_NAME = 'server';

/** Preallocating 64 KiB per log is enough on a simulated disk. */
const SIMULATED_CONFIG = { dataDir: '/data', clientPort: 2181, preAllocSizeBytes: 0x1_0000 };

/** How long `step` waits for a new entry. */
const MAX_STEP_MS = 60_000;

export class SimulatedServer {
  readonly simulation: Simulation;
  /** The server's machine. */
  readonly machine: SimulatedMachine;
  readonly config: ServerConfig;
  readonly connectString: string;
  readonly transcript: Transcript;
  /** Gives each server that starts its view of the machine's disk. */
  wrapDisk: (disk: Disk) => Disk = (disk) => disk;
  private process: ServerProcess | null = null;
  private stopReason: Error | null = null;

  constructor({ seed, config, network }: SimulatedServerOptions) {
    this.simulation = new Simulation({ seed });
    Object.assign(this.simulation.network.conditions, network);
    this.config = withDefaults({ ...SIMULATED_CONFIG, ...config });
    this.machine = this.simulation.machine(SERVER_NAME);
    this.connectString = `${SERVER_NAME}:${this.config.clientPort}`;
    this.transcript = new Transcript(this.simulation, this.config.clientPort);
    this.simulation.onEvent((event) => {
      if ((event.kind === 'crash' || event.kind === 'kill') && event.machine === SERVER_NAME) this.onProcessExit(null);
    });
  }

  // --------------------------------------------------------------------------------------- the server

  /** The running server; null before it serves, and after it has crashed or stopped. */
  get server(): ZooKeeperServer | null {
    return this.process?.isServing ? this.process.server.server : null;
  }

  /** Why the last server failed to start or stopped itself; otherwise null. */
  get failure(): Error | null {
    return this.stopReason;
  }

  /**
   * Starts a server from the current contents of the disk, and resolves once it is serving.
   * @throws (as a rejection) the errors of `StandaloneServer.start`, or an error if the machine crashes during startup
   */
  start(): Promise<void> {
    if (this.process) throw new Error('the server is already running: call crash(), kill() or stop() first');
    return new Promise((resolve, reject) => {
      const world = { ...this.machine.world, disk: this.wrapDisk(this.machine.world.disk) };
      const server = new StandaloneServer(world, this.config, { words: createFourLetterWords() });
      const process: ServerProcess = { server, isServing: false, rejectStart: reject };
      this.process = process;
      this.stopReason = null;
      const onExit = (error: Error): void => {
        if (this.process === process) this.onProcessExit(error);
      };
      void server.failed.then(onExit);
      server.start().then(() => {
        process.isServing = true;
        resolve();
      }, onExit);
    });
  }

  /** Simulates a power loss: data that was not fsynced is partly or wholly lost. */
  crash(): void {
    this.machine.crash();
  }

  /** Kills the server's process. Data that it has written survives in the page cache. */
  kill(): void {
    this.machine.kill();
  }

  /** Shuts the server down gracefully. */
  async stop(): Promise<void> {
    const server = this.process?.server;
    this.process = null;
    await server?.stop();
  }

  /** Starts a new server on the same disk, after killing any that is still running. */
  restart(): Promise<void> {
    this.machine.kill();
    this.machine.restart();
    return this.start();
  }

  // ---------------------------------------------------------------------------------------- the clients

  /**
   * Connects a client that runs on its own machine.
   * @param name the machine's name; reusing a name adds another client to that machine
   * @throws (as a rejection) the errors of the client's `connect`
   */
  connect(name: string, options: ConnectOptions = {}): Promise<ZooKeeper> {
    return connect(this.simulation.machine(name).world, this.connectString, options);
  }

  // ----------------------------------------------------------------------------- running the simulation

  /**
   * Runs the simulation until the promise settles.
   * @returns the promise's value
   * @throws the promise's rejection, or a {SimulationError} if it does not settle in time
   */
  settle<T>(promise: Promise<T>, limits?: RunLimits): Promise<T> {
    return this.simulation.settle(promise, limits);
  }

  /**
   * Runs until the transcript grows.
   * @returns the new entries; none if nothing happens for a minute
   */
  async step(): Promise<TranscriptEntry[]> {
    const { entries } = this.transcript;
    const previousLength = entries.length;
    const untilMs = this.simulation.nowMs + MAX_STEP_MS;
    await this.simulation.run({ until: () => entries.length > previousLength, untilMs });
    return entries.slice(previousLength);
  }

  // ----------------------------------------------------------------------------------------- inspection

  /** The transcript so far, one line per entry. */
  formatTranscript(): string {
    return this.transcript.text();
  }

  /** The running server's tree; empty if no server is running. */
  nodes(): NodeView[] {
    return this.server ? toNodeViews(this.server.tree) : [];
  }

  /** The logs and snapshots on disk, whether or not a server is running. */
  dataFiles(): FileView[] {
    const { dataDir, dataLogDir } = this.config;
    const directories = new Set([dataDir, dataLogDir].map((directory) => `${directory}/${VERSION_DIR}`));
    return [...directories].flatMap((directory) => toFileViews(this.machine.disk, directory));
  }

  /** @param error null after a crash or a kill */
  private onProcessExit(error: Error | null): void {
    if (this.process === null) return;
    this.process.rejectStart(error ?? new Error('the machine went down during server startup'));
    this.process = null;
    this.stopReason = error;
  }
}

/** One server process, from its start until it crashes or stops. */
interface ServerProcess {
  readonly server: StandaloneServer;
  isServing: boolean;
  /** Rejects the pending `start`; has no effect once that has settled. */
  readonly rejectStart: (reason: Error) => void;
}
