/**
 * A machine in a simulation. It can crash and start again: its disk, its hardware clock and its name stay, all else is
 * new. A program gets `machine.world`, the World of the machine's present life.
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

/** The clocks of two machines differ by up to twice this much from the start. */
const INITIAL_OFFSET_MS = 50;

export class SimulatedMachine {
  /** Also its host name. */
  readonly name: string;
  readonly disk: SimulatedDisk;
  /** What it has logged, over all its lives; the last 1000 entries. */
  readonly logEntries: readonly LogEntry[] = [];
  private readonly network: SimulatedNetwork;
  private readonly random: SeededRandom;
  private readonly wallClock: WallClock;
  private incarnationCount = 0;
  private incarnation: MachineIncarnation;
  private currentWorld: World;

  /** @param random the machine's own stream */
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

  /** The World of this life. After a crash it is dead, whoever still holds it. */
  get world(): World {
    return this.currentWorld;
  }

  get isRunning(): boolean {
    return !this.incarnation.hasEnded;
  }

  /**
   * Cuts the power. Nothing of the machine runs any more, peers see its connections broken, and the disk loses what was
   * not synced, in part or whole.
   */
  crash(lossMode?: PowerLossMode): void {
    if (this.incarnation.hasEnded) return;
    this.endIncarnation('crash');
    this.disk.losePower(lossMode);
  }

  /** Kills the process. As a crash, but the operating system lives on, and keeps all that was written. */
  kill(): void {
    if (!this.incarnation.hasEnded) this.endIncarnation('kill');
  }

  /**
   * Starts the machine again after a crash. No program runs on it until one is started.
   * @returns the new World
   */
  restart(): World {
    if (!this.incarnation.hasEnded) throw new Error(`machine ${this.name} is running: crash() or kill() it first`);
    this.incarnation = new MachineIncarnation(this.name, this.network.timeline);
    this.currentWorld = this.createWorld();
    const { timeline } = this.network;
    if (timeline.hasListeners) timeline.emit({ kind: 'restart', machine: this.name });
    return this.currentWorld;
  }

  /** Stops its processor for a while, like a long pause of a garbage collector: then everything comes at once. */
  freeze(forMs: number): void {
    this.incarnation.freeze(forMs);
  }

  /** Makes the disk hang for a while. A program that waits for it on the event loop freezes too. */
  stallDisk(forMs: number): void {
    const { faults } = this.disk;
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
