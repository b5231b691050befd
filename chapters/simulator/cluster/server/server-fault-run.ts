/**
 * A seeded fault-injection run against a standalone server. Clients write continuously and verify that no acknowledged
 * write is lost. Each round injects one fault and then recovers as an operator would.
 *
 *     const run = await runServerFaults({ seed: 7, faultTypes: ['power loss', 'full disk'] });
 *     run.acknowledged;              // the number of acknowledged writes, all verified
 *     run.zoo.formatTranscript();    // what happened
 */

import { DiskError } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import { DurabilityWorkload } from '#simulator/cluster/server/durability-workload.js';
import { checkOrder, extractExchanges } from '#simulator/cluster/server/exchanges.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { type DiskFaults, HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';
import type { DiskEvent, SimulationEvent } from '#simulator/world/simulation-event.js';

export type ServerFault =
  /** At any moment, including in the middle of a disk operation. */
  | 'power loss'
  | 'killed process'
  | 'fsync error'
  | 'write error'
  | 'directory fsync error'
  | 'full disk'
  | 'slow disk'
  | 'frozen server'
  | 'clock jump'
  | 'broken connections'
  | 'partition';

export interface ServerFaultRunOptions {
  readonly seed: number;
  /** Each round injects one of these, at random. */
  readonly faultTypes: readonly ServerFault[];
  /** Default: 4. */
  readonly rounds?: number;
  /** Names of the clients. */
  readonly clients?: readonly string[];
  readonly writesPerClient?: number;
  /** The maximum data size of a node. */
  readonly maxDataBytes?: number;
  readonly config?: Partial<ServerConfig>;
  readonly network?: Partial<NetworkConditions>;
  /** The disk's latency in the absence of faults. */
  readonly disk?: Partial<Pick<DiskFaults, 'syncMs' | 'writeMs'>>;
}

const DEFAULT_CLIENTS = ['alice', 'bob', 'carol'];
const DEFAULT_ROUNDS = 4;
const DEFAULT_WRITES_PER_CLIENT = 60;

/** Must be shorter than the session timeout, or sessions would expire. */
const MAX_FAULT_MS = 3000;
const MAX_WAIT_MS = 200;
/** A crash happens within this many disk operations. */
const MAX_DISK_EVENTS = 40;
const MAX_STARTUP_DISK_EVENTS = 12;
/** Bounds the retries: once its log is truncated as the error instructs, a server should start. */
const MAX_RESTART_ATTEMPTS = 20;
const MAX_CLOCK_JUMP_MS = 3_600_000;
/** The maximum free space on a nearly full disk. */
const MAX_FREE_BYTES = 4000;

/**
 * @throws {GuaranteeViolation} (as a rejection) if an acknowledged write is missing, or the tree is otherwise wrong
 * @throws {ReplyViolation} if the replies of the run contradict each other
 * @throws {SimulationError} if a client never gets a reply
 * @throws {Error} the error that stopped the server, unless it came from the disk
 */
export async function runServerFaults(options: ServerFaultRunOptions): Promise<ServerFaultRun> {
  const run = new ServerFaultRun(options);
  try {
    await run.run();
  } catch (error) {
    run.checkFailure();
    throw error;
  }
  return run;
}

export class ServerFaultRun {
  readonly zoo: SimulatedServer;
  readonly writers: DurabilityWorkload[] = [];
  /** Power losses and kills: in total, during startup, and while a snapshot was being written. */
  crashes = 0;
  crashesDuringStartup = 0;
  crashesDuringSnapshot = 0;
  /** Snapshots started while the server was serving. */
  snapshots = 0;
  /** How often a disk error stopped the server. */
  failures = 0;
  /** How often the server refused to start until a torn log was truncated manually. */
  truncations = 0;
  private readonly options: ServerFaultRunOptions;
  /** The number of disk events until the crash; negative if none is scheduled. */
  private diskEventsLeft = -1;
  private triggerCrash: () => void = () => {};
  private isSnapshotting = false;
  private isFinished = false;

  constructor(options: ServerFaultRunOptions) {
    this.options = options;
    const { seed, config = {}, network = {} } = options;
    this.zoo = new SimulatedServer({ seed, config, network });
    this.clearDiskFaults();
    this.zoo.simulation.onEvent((event) => {
      if (isDiskEvent(event) && event.machine === this.zoo.machine.name) this.onDiskEvent(event);
    });
  }

  /** Writes that got a reply. */
  get acknowledged(): number {
    return this.sum((writer) => writer.acknowledged);
  }

  /** Writes that were sent but got no reply. */
  get unacknowledged(): number {
    return this.sum((writer) => writer.unacknowledged);
  }

  /** Writes that got no reply but were applied. */
  get appliedUnacknowledged(): number {
    return this.sum((writer) => writer.appliedUnacknowledged);
  }

  async run(): Promise<void> {
    const { zoo, options } = this;
    const { faultTypes, rounds = DEFAULT_ROUNDS } = options;
    await zoo.settle(zoo.start());
    await this.connectWriters();
    const work = this.startWriting();
    for (let round = 0; round < rounds && !this.isFinished; round++) {
      await this.injectFault(faultTypes[this.randomUpTo(faultTypes.length - 1)] as ServerFault);
      await this.recover();
    }
    while (!this.isFinished) {
      // A fault from the last round may stop the server only later.
      await zoo.simulation.runUntil(() => this.isFinished || zoo.server === null);
      await this.recover();
    }
    await work;
    checkOrder(extractExchanges(zoo.transcript.entries));
  }

  /** Rethrows the server's failure unless the disk caused it. Any other failure is a bug. */
  checkFailure(): void {
    const { failure } = this.zoo;
    if (failure && !(failure instanceof DiskError || failure instanceof TxnLogError)) throw failure;
  }

  private async connectWriters(): Promise<void> {
    const { zoo, options } = this;
    const { simulation } = zoo;
    for (const name of this.clients) {
      const zooKeeper = await zoo.settle(zoo.connect(name));
      const { clock } = simulation.machine(name).world;
      this.writers.push(
        new DurabilityWorkload(zooKeeper, `/${name}`, simulation.random.fork(name), clock, options.maxDataBytes),
      );
    }
  }

  private startWriting(): Promise<unknown> {
    const { writesPerClient = DEFAULT_WRITES_PER_CLIENT } = this.options;
    const markFinished = (): void => {
      this.isFinished = true;
    };
    const work = Promise.all(this.writers.map((writer) => writer.run(writesPerClient)));
    work.then(markFinished, markFinished);
    return work;
  }

  // ---------------------------------------------------------------------------------------------- faults

  private async injectFault(fault: ServerFault): Promise<void> {
    const { simulation, machine } = this.zoo;
    const { network } = simulation;
    const { faults } = machine.disk;
    await simulation.runFor(this.randomUpTo(MAX_WAIT_MS));
    switch (fault) {
      case 'power loss':
        return this.crashSoon(() => machine.crash());
      case 'killed process':
        return this.crashSoon(() => machine.kill());
      case 'fsync error':
        faults.failSyncs = 1;
        return this.runUntilDown();
      case 'write error':
        faults.failWrites = 1;
        return this.runUntilDown();
      case 'directory fsync error':
        faults.failDirectorySyncs = 1;
        return this.runUntilDown();
      case 'full disk':
        faults.limitBytes = machine.disk.usedBytes + this.randomUpTo(MAX_FREE_BYTES);
        return this.runUntilDown();
      case 'slow disk':
        Object.assign(faults, { syncMs: [5, 100], writeMs: [5, 100] });
        return simulation.runFor(this.randomUpTo(MAX_FAULT_MS));
      case 'frozen server':
        machine.freeze(this.randomUpTo(MAX_FAULT_MS));
        return simulation.runFor(this.randomUpTo(MAX_FAULT_MS));
      case 'clock jump':
        machine.jumpWallClock(this.randomUpTo(2 * MAX_CLOCK_JUMP_MS) - MAX_CLOCK_JUMP_MS);
        return;
      case 'broken connections':
        for (const name of this.clients) network.breakConnections(machine.name, name);
        return;
      case 'partition':
        network.isolate(machine.name);
        return simulation.runFor(this.randomUpTo(MAX_FAULT_MS));
    }
  }

  private onDiskEvent(event: DiskEvent): void {
    if (event.path.includes(UNFINISHED_SNAPSHOT_MARKER)) {
      if (event.kind === 'create' && this.zoo.server) this.snapshots++;
      if (event.kind === 'create') this.isSnapshotting = true;
      if (event.kind === 'rename' || event.kind === 'remove') this.isSnapshotting = false;
    }
    if (this.diskEventsLeft-- === 0) this.triggerCrash();
  }

  /** Crashes the machine at one of the server's next disk operations, or after a short delay. */
  private async crashSoon(triggerCrash: () => void): Promise<void> {
    const { simulation, machine } = this.zoo;
    this.triggerCrash = () => {
      this.crashes++;
      if (this.isSnapshotting && this.zoo.server) this.crashesDuringSnapshot++;
      this.isSnapshotting = false;
      triggerCrash();
    };
    this.diskEventsLeft = this.randomUpTo(MAX_DISK_EVENTS);
    const untilMs = simulation.nowMs + this.randomUpTo(2 * MAX_WAIT_MS);
    await simulation.run({ until: () => !machine.isRunning, untilMs });
    if (machine.isRunning) this.triggerCrash();
    await simulation.runFor(this.randomUpTo(MAX_WAIT_MS));
  }

  private async runUntilDown(): Promise<void> {
    const { zoo } = this;
    const untilMs = zoo.simulation.nowMs + MAX_FAULT_MS;
    await zoo.simulation.run({ until: () => zoo.server === null || this.isFinished, untilMs });
    if (zoo.failure) this.failures++;
  }

  // -------------------------------------------------------------------------------------------- recovery

  private async recover(): Promise<void> {
    const { zoo } = this;
    this.checkFailure();
    this.clearDiskFaults();
    zoo.simulation.network.heal();
    for (let attempts = 1; zoo.server === null; attempts++) {
      this.diskEventsLeft =
        this.crashes > 0 && this.randomUpTo(2) === 0 ? this.randomUpTo(MAX_STARTUP_DISK_EVENTS) : -1;
      try {
        await zoo.settle(zoo.restart());
      } catch (error) {
        if (!zoo.machine.isRunning) this.crashesDuringStartup++;
        else if (error instanceof TxnLogError && attempts < MAX_RESTART_ATTEMPTS) this.truncateLog(error);
        else throw error;
      }
    }
    this.diskEventsLeft = -1;
  }

  private clearDiskFaults(): void {
    Object.assign(this.zoo.machine.disk.faults, HEALTHY_DISK, this.options.disk);
  }

  /** Does what the error message advises an operator who has no replica and no backup. */
  private truncateLog({ path, offsetBytes }: TxnLogError): void {
    this.truncations++;
    const file = this.zoo.machine.world.disk.open(path, 'write');
    file.truncate(offsetBytes);
    file.syncNow();
    file.close();
  }

  // --------------------------------------------------------------------------------------------- helpers

  private get clients(): readonly string[] {
    return this.options.clients ?? DEFAULT_CLIENTS;
  }

  /** A random integer from 0 to `max`, inclusive. */
  private randomUpTo(max: number): number {
    return this.zoo.simulation.random.integer(max + 1);
  }

  private sum(countOf: (writer: DurabilityWorkload) => number): number {
    return this.writers.reduce((sum, writer) => sum + countOf(writer), 0);
  }
}

/** Appears in the path of a snapshot that is still being written. */
const UNFINISHED_SNAPSHOT_MARKER = '/unfinished.snapshot.';

const DISK_EVENTS = ['write', 'truncate', 'sync', 'create', 'remove', 'make-directory', 'rename'] as const;

function isDiskEvent(event: SimulationEvent): event is SimulationEvent & DiskEvent {
  return (DISK_EVENTS as readonly string[]).includes(event.kind);
}
