/**
 * The storage of a simulated machine: the state that survives a crash, and the faults that a test can inject.
 *
 *     machine.disk.faults.failSyncs = 1;          // the next fsync fails; later ones do not report the error
 *     machine.disk.faults.limitBytes = 1 << 20;   // a small disk
 *     machine.disk.mount('/log').syncMs = [5, 9]; // a second, slower device for one directory
 */
import { Buffer } from 'node:buffer';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import type { SimulatedFile } from '#simulator/world/disk/simulated-file.js';
import { SimulatedNamespace } from '#simulator/world/disk/simulated-namespace.js';
import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

/** Any field may be changed at any time. Set a failure count to `Infinity` to fail every time. */
export interface DiskFaults {
  /** The disk's capacity. A write that would exceed it stores what fits, and fails with ENOSPC. */
  limitBytes: number;

  /** The number of upcoming file or directory reads that fail with EIO. */
  failReads: number;

  /** The number of upcoming writes that fail with EIO and have no effect. */
  failWrites: number;

  /**
   * The number of upcoming file fsyncs that fail with EIO. As on real operating systems, the affected writes may or may
   * not be durable, and a later fsync succeeds without retrying them.
   */
  failSyncs: number;

  /** The number of upcoming directory fsyncs that fail with EIO. The directory's entries may then not be durable. */
  failDirectorySyncs: number;

  /** The number of upcoming creates, renames and removals that fail with EIO. */
  failNameChanges: number;

  /** The minimum and maximum latency of `sync`. `syncNow` takes no time. */
  syncMs: readonly [number, number];

  /** The minimum and maximum delay before `write` reads the caller's buffer and writes it. `writeNow` takes no time. */
  writeMs: readonly [number, number];

  /** The maximum delay before, and again after, an asynchronous open, rename, removal or directory fsync takes effect. */
  maxMetadataMs: number;

  /** The maximum delay before an asynchronous read returns what it has read. */
  maxReadMs: number;

  /**
   * The simulated time until which the disk completes no change. An asynchronous call waits until then, and a blocking
   * call blocks the machine's event loop until then.
   */
  stalledUntilMs: number;
}

/** The default: no faults. */
export const HEALTHY_DISK: Readonly<DiskFaults> = {
  limitBytes: Number.POSITIVE_INFINITY,
  failReads: 0,
  failWrites: 0,
  failSyncs: 0,
  failDirectorySyncs: 0,
  failNameChanges: 0,
  syncMs: [0.1, 2],
  writeMs: [0.1, 2],
  maxMetadataMs: 0,
  maxReadMs: 0,
  stalledUntilMs: 0,
};

/** A fault whose count is decremented each time it is injected. */
export type CountedFault = 'failReads' | 'failWrites' | 'failSyncs' | 'failDirectorySyncs' | 'failNameChanges';

export class SimulatedDisk {
  /** Those of the first device. */
  readonly faults: DiskFaults = { ...HEALTHY_DISK };
  namespace = new SimulatedNamespace();
  readonly random: SeededRandom;
  private readonly mounts = new Map<string, DiskFaults>();

  constructor(random: SeededRandom) {
    this.random = random;
  }

  /** Puts a directory on a device of its own. @returns the faults of that device */
  mount(directory: string): DiskFaults {
    const faults = { ...HEALTHY_DISK };
    this.mounts.set(`${directory}/`, faults);
    return faults;
  }

  /** The faults of each device. */
  get devices(): DiskFaults[] {
    return [this.faults, ...this.mounts.values()];
  }

  /** The faults of the device that holds a path. */
  deviceOf(path: string): DiskFaults {
    for (const [prefix, faults] of this.mounts) if (`${path}/`.startsWith(prefix)) return faults;
    return this.faults;
  }

  /** Of the first device. */
  get usedBytes(): number {
    return this.usedBytesOf(this.faults);
  }

  usedBytesOf(device: DiskFaults): number {
    const files = this.namespace.files.filter(([path]) => this.deviceOf(path) === device);
    return files.reduce((sum, [, { content }]) => sum + content.sizeBytes, 0);
  }

  /** The files in which a byte has rotted. */
  get rottenFiles(): SimulatedFile[] {
    return this.namespace.files.flatMap(([, file]) => (file.rottenPosition === null ? [] : file));
  }

  /**
   * Returns the contents of a file that are guaranteed to survive a power loss, or null if its directory entry is not
   * durable. More than this may survive.
   */
  durableBytes(path: string): Buffer | null {
    const entry = this.namespace.getDurable(path);
    return entry === undefined || entry === 'directory' ? null : toBuffer(entry.durable);
  }

  /** Returns the contents that a read would see, even while the machine is down; null if the file does not exist. */
  currentBytes(path: string): Buffer | null {
    const entry = this.namespace.get(path);
    return entry === undefined || entry === 'directory' ? null : toBuffer(entry.content);
  }

  /** Discards some or all of the changes that were not fsynced. */
  losePower(lossMode: PowerLossMode = 'any'): void {
    this.namespace.losePower(this.random, lossMode);
  }

  /** Replaces the disk with an empty one. The machine must be down. */
  replace(): void {
    this.namespace = new SimulatedNamespace();
  }

  consumeFault(fault: CountedFault, path: string): boolean {
    const faults = this.deviceOf(path);
    if (faults[fault] <= 0) return false;
    faults[fault]--;
    return true;
  }
}

function toBuffer(content: SparseBytes): Buffer {
  const bytes = Buffer.alloc(content.sizeBytes);
  content.read(bytes, 0);
  return bytes;
}
