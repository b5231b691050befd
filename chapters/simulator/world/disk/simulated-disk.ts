/**
 * The disk of a simulated machine: the state that survives a crash, and the faults that a test can inject.
 *
 *     machine.disk.faults.failSyncs = 1;          // the next fsync fails; later ones do not report the error
 *     machine.disk.faults.limitBytes = 1 << 20;   // a small disk
 */
import { Buffer } from 'node:buffer';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { SimulatedNamespace } from '#simulator/world/disk/simulated-namespace.js';
import type { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

/** Any field may be changed at any time. Set a failure count to `Infinity` to fail every time. */
export interface DiskFaults {
  /** The disk's capacity. A write that would exceed it fails with ENOSPC and has no effect. */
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
  stalledUntilMs: 0,
};

/** A fault whose count is decremented each time it is injected. */
export type CountedFault = 'failReads' | 'failWrites' | 'failSyncs' | 'failDirectorySyncs' | 'failNameChanges';

export class SimulatedDisk {
  readonly faults: DiskFaults = { ...HEALTHY_DISK };
  namespace = new SimulatedNamespace();
  readonly random: SeededRandom;

  constructor(random: SeededRandom) {
    this.random = random;
  }

  get usedBytes(): number {
    return this.namespace.usedBytes;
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

  consumeFault(fault: CountedFault): boolean {
    if (this.faults[fault] <= 0) return false;
    this.faults[fault]--;
    return true;
  }
}

function toBuffer(content: SparseBytes): Buffer {
  const bytes = Buffer.alloc(content.sizeBytes);
  content.read(bytes, 0);
  return bytes;
}
