/**
 * A simulated machine that can crash and restart. Its disk, hardware clock and name survive a restart, and all other
 * state is lost. Programs use `machine.world`, the `World` of the current incarnation.
 */

import type { World } from '#00-introduction/world.js';
import { MachineDisk } from '#simulator/world/disk/machine-disk.js';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';
import { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import { MachineNetwork } from '#simulator/world/network/machine-network.js';
import type { SimulatedNetwork } from '#simulator/world/network/simulated-network.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { SimulatedClock, type WallClock } from '#simulator/world/simulated-clock.js';
import { type LogEntry, SimulatedLog } from '#simulator/world/simulated-log.js';

/** The maximum initial offset of a wall clock. Two machines can differ by twice this amount. */
const INITIAL_OFFSET_MS = 50;

export class SimulatedMachine {
  /** The machine's name, which is also its host name. */
  readonly name: string;
  readonly disk: SimulatedDisk;
  /** The last 1,000 log entries, across all incarnations. */
  readonly logEntries: readonly LogEntry[] = [];
  private readonly network: SimulatedNetwork;
  private readonly random: SeededRandom;
  private readonly wallClock: WallClock;
  private incarnationCount = 0;
  private incarnation: MachineIncarnation;
  private currentWorld: World;

  /** @param random the machine's own random stream */
  constructor(name: string, network: SimulatedNetwork, random: SeededRandom, startWallMs: number) {
    this.name = name;
    this.network = network;
    this.random = random;
    this.disk = new SimulatedDisk(random.fork('disk'));
    const offsetMs = random.fork('wall clock').integer(2 * INITIAL_OFFSET_MS + 1) - INITIAL_OFFSET_MS;
    this.wallClock = { offsetMs: startWallMs + offsetMs };
    network.addMachine(name);
    this.incarnation = new MachineIncarnation(name, network.timeline);
    this.currentWorld = this.createWorld();
  }

  /** The `World` of the current incarnation. It stops working when the machine crashes. */
  get world(): World {
    return this.currentWorld;
  }

  get isRunning(): boolean {
    return !this.incarnation.hasEnded;
  }

  get isFrozen(): boolean {
    return this.isRunning && this.incarnation.frozenUntilMs > this.network.timeline.nowMs;
  }

  /**
   * Simulates a power loss. All code on the machine stops, its peers see their connections reset, and the disk loses
   * some or all of the data that was not fsynced.
   */
  crash(lossMode?: PowerLossMode): void {
    if (this.incarnation.hasEnded) return;
    this.endIncarnation('crash');
    this.disk.losePower(lossMode);
  }

  /** Kills the process. Unlike in a crash, the operating system survives, so no written data is lost. */
  kill(): void {
    if (!this.incarnation.hasEnded) this.endIncarnation('kill');
  }

  /**
   * Restarts the machine after a crash or a kill. It does not start any program.
   * @returns the `World` of the new incarnation
   */
  restart(): World {
    if (!this.incarnation.hasEnded)
      throw new Error(`machine ${this.name} is still running: call crash() or kill() first`);
    this.incarnation = new MachineIncarnation(this.name, this.network.timeline);
    this.currentWorld = this.createWorld();
    const { timeline } = this.network;
    if (timeline.hasListeners) timeline.emit({ kind: 'restart', machine: this.name });
    return this.currentWorld;
  }

  /** Pauses the machine, like a long GC pause. When it resumes, all overdue events run at once. */
  freeze(forMs: number): void {
    this.incarnation.freeze(forMs);
  }

  /** Stalls a device, by default the first. A program that makes a blocking call to it meanwhile is paused too. */
  stallDisk(forMs: number, faults = this.disk.faults): void {
    faults.stalledUntilMs = Math.max(faults.stalledUntilMs, this.network.timeline.nowMs + forMs);
  }

  /** @param byMs may be negative */
  jumpWallClock(byMs: number): void {
    this.wallClock.offsetMs += byMs;
    const { timeline } = this.network;
    if (timeline.hasListeners) timeline.emit({ kind: 'wall-clock', machine: this.name, byMs });
  }

  private endIncarnation(kind: 'crash' | 'kill'): void {
    this.incarnation.end();
    this.network.endIncarnation(this.incarnation);
    const { timeline } = this.network;
    if (timeline.hasListeners) timeline.emit({ kind, machine: this.name });
  }

  private createWorld(): World {
    const random = this.random.fork(`life ${++this.incarnationCount}`);
    return {
      clock: new SimulatedClock(this.incarnation, this.wallClock, random.fork('turns')),
      network: new MachineNetwork(this.network, this.incarnation),
      disk: new MachineDisk(this.disk, this.incarnation),
      random,
      log: new SimulatedLog(this.incarnation, this.logEntries as LogEntry[]),
    };
  }
}
