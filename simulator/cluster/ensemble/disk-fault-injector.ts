/** Injects the faults of one server's disks, and repairs them as an operator would. */
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { SimulatedMember } from '#simulator/cluster/ensemble/simulated-member.js';
import type { CountedFault, DiskFaults } from '#simulator/world/disk/simulated-disk.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const MAX_FREE_BYTES = 4000;
const CHECKSUM_BYTES = 8;
const FAST_DISK: Partial<DiskFaults> = { syncMs: [1, 5], writeMs: [0, 1] };
const SLOW_DISK: Partial<DiskFaults> = { syncMs: [5, 300], writeMs: [5, 100] };

/** The next operation of this kind fails. */
const DISK_ERRORS = {
  'fsync error': 'failSyncs',
  'write error': 'failWrites',
  'directory fsync error': 'failDirectorySyncs',
  'metadata error': 'failNameChanges',
} as const satisfies Record<string, CountedFault>;

export type DiskFaultKind = keyof typeof DISK_ERRORS | 'full disk' | 'slow disk';

export class DiskFaultInjector {
  private readonly member: SimulatedMember;
  private readonly random: SeededRandom;
  /** What each device is like in the absence of faults. */
  private readonly healthy: ReadonlyMap<DiskFaults, DiskFaults>;

  /** @param isSlow whether a device is slow in the absence of faults */
  constructor(member: SimulatedMember, random: SeededRandom, isSlow: boolean) {
    this.member = member;
    this.random = random;
    if (isSlow) Object.assign(this.pickDevice(), SLOW_DISK);
    this.healthy = new Map(member.machine.disk.devices.map((device) => [device, { ...device }]));
  }

  inject(kind: DiskFaultKind): void {
    const device = this.pickDevice();
    if (kind === 'slow disk') Object.assign(device, SLOW_DISK);
    else if (kind !== 'full disk') device[DISK_ERRORS[kind]] = 1;
    else device.limitBytes = this.member.machine.disk.usedBytesOf(device) + this.random.integer(MAX_FREE_BYTES);
  }

  stall(forMs: number): void {
    this.member.machine.stallDisk(forMs, this.pickDevice());
  }

  repair(): void {
    for (const [device, healthy] of this.healthy) Object.assign(device, healthy);
  }

  speedUp(): void {
    for (const [device, healthy] of this.healthy) Object.assign(device, Object.assign(healthy, FAST_DISK));
  }

  /** Damages one of the newest snapshots and logs. In a log's last entry, a rotten length or marker would look like a torn write. */
  rot(): void {
    const { disk } = this.member.machine;
    const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
    const isLog = this.random.withProbability(1 / 3);
    const files = disk.namespace.files.filter(([path]) => (isLog ? parseLogName : parseSnapshotName)(nameOf(path)));
    if (files.length === 0) return;
    const [path, file] = this.random.pick(files.slice(-2));
    const bytes = disk.durableBytes(path);
    const endBytes = bytes && isLog ? lastEntryOffset(path, bytes) : (bytes?.length ?? 0);
    if (endBytes === 0) return;
    const hitsLastEntry = isLog && this.random.withProbability(1 / 3);
    file.rottenPosition = hitsLastEntry
      ? endBytes + this.random.integer(CHECKSUM_BYTES)
      : this.random.integer(endBytes);
  }

  /**
   * Replaces the rotten files with intact copies, or else truncates a log as the error advises.
   * @returns whether the server, which has refused to start, may start now
   */
  repairFiles(error: unknown): boolean {
    const { disk, world } = this.member.machine;
    const { rottenFiles } = disk;
    for (const file of rottenFiles) if (isRefusal(error)) file.rottenPosition = null;
    if (rottenFiles.length > 0 || !(error instanceof TxnLogError)) return rottenFiles.length > 0 && isRefusal(error);
    this.repair();
    const log = world.disk.open(error.path, 'write');
    log.truncate(error.offsetBytes);
    log.close();
    return true;
  }

  /** Draws no random number for a single device, so that the seeds of the labs keep their meaning. */
  private pickDevice(): DiskFaults {
    const { devices, faults } = this.member.machine.disk;
    return devices.length > 1 ? this.random.pick(devices) : faults;
  }
}

const isRefusal = (error: unknown): boolean => error instanceof RecoveryError || error instanceof TxnLogError;

/** @returns 0 if the log has no entry, or a torn one */
function lastEntryOffset(path: string, bytes: Uint8Array): number {
  try {
    const options = { maxEntryBytes: MAX_STORED_BYTES, isLastLog: true, onTornTail: 'cut' } as const;
    return [...readTxnLog(bufferSource(path, bytes), options)].at(-1)?.startBytes ?? 0;
  } catch (error) {
    if (error instanceof TxnLogError) return 0;
    throw error;
  }
}
