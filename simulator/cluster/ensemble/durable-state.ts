/** What a simulated server's disk is certain to hold after a power loss, read from its files and not from its memory. */
import { Buffer } from 'node:buffer';
import { hex, NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { ACCEPTED_EPOCH, CURRENT_EPOCH } from '#20-data-files/epoch-file.js';
import { parseSnapshotName, sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { FILE_HEADER_BYTES } from '#20-data-files/txn-log-format.js';
import { nextConfigPath } from '#25-production-ensemble/configuration-files.js';
import { MEMBERSHIP_FILE } from '#25-production-ensemble/reconfig/membership-file.js';
import { REPLACEMENT_PREFIX } from '#32-storage/history/truncate-log.js';
import { DATA_MISSING_FILE } from '#32-storage/startup/data-missing.js';
import type { ZabChecker } from '#simulator/checkers/zab-checker.js';
import { ZOO_CFG } from '#simulator/cluster/ensemble/config-on-disk.js';
import type { SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';
import type { SimulatedFile } from '#simulator/world/disk/simulated-file.js';
import type { SimulatedNamespace } from '#simulator/world/disk/simulated-namespace.js';

// A log entry is a checksum, a length, the transaction and an end marker. The zxid follows the session ID and the cxid.
const ENTRY_PREFIX_BYTES = 12;
const ZXID_OFFSET = ENTRY_PREFIX_BYTES + 12;

export class DurableState {
  private readonly disk: SimulatedDisk;
  private readonly dataDir: string;
  private readonly dataLogDir: string;
  private readonly checker: ZabChecker;
  /** Where the last entry of each log began when it was read, so that the next read can continue there. */
  private readonly lastEntryOffsets = new WeakMap<SimulatedFile, number>();
  private cachedLastZxid: Zxid | null = null;

  /** @param namespace the files of a disk that is about to be replaced. Default: those of the server's current disk */
  constructor({ machine, configuration }: SimulatedMember, checker: ZabChecker, namespace?: SimulatedNamespace) {
    this.disk = namespace ? Object.create(machine.disk, { namespace: { value: namespace } }) : machine.disk;
    this.dataDir = configuration.server.dataDir;
    this.dataLogDir = configuration.server.dataLogDir;
    this.checker = checker;
  }

  onDiskChange(): void {
    this.cachedLastZxid = null;
  }

  /** The zxid at which recovery would end. */
  get lastZxid(): Zxid {
    this.cachedLastZxid ??= this.readLastZxid();
    return this.cachedLastZxid;
  }

  holds(wanted: Zxid): boolean {
    return this.checker.includes(this.lastZxid, wanted);
  }

  get acceptedEpoch(): bigint {
    return BigInt(this.readText(`${this.dataDir}/${VERSION_DIR}/${ACCEPTED_EPOCH}`));
  }

  get currentEpoch(): bigint {
    return BigInt(this.readText(`${this.dataDir}/${VERSION_DIR}/${CURRENT_EPOCH}`));
  }

  get hasSynchronized(): boolean {
    return this.currentEpoch > 0n && !this.disk.durableBytes(`${this.dataDir}/${VERSION_DIR}/${DATA_MISSING_FILE}`);
  }

  /** Whether the server has saved this version of the configuration, as proposed or as committed. */
  holdsConfiguration(version: bigint): boolean {
    const paths = [ZOO_CFG, nextConfigPath(ZOO_CFG), `${this.dataDir}/${MEMBERSHIP_FILE}`];
    const pattern = new RegExp(`(version=|dynamic\\.)${hex(version)}\\b`);
    return paths.some((path) => pattern.test(this.readText(path)));
  }

  private readText(path: string): string {
    return this.disk.durableBytes(path)?.toString() ?? '';
  }

  private readLastZxid(): Zxid {
    const { namespace } = this.disk;
    const directory = `${this.dataLogDir}/${VERSION_DIR}`;
    const names = namespace.list(`${this.dataDir}/${VERSION_DIR}`, 'durable');
    for (const name of names.filter((each) => each.startsWith(REPLACEMENT_PREFIX))) {
      const replacement = parseSnapshotName(name.slice(REPLACEMENT_PREFIX.length));
      if (replacement) return replacement.zxid;
    }
    const snapshotZxid = sortSnapshotNames(names)[0]?.zxid ?? NO_ZXID;
    for (const { name } of sortLogNames(namespace.list(directory, 'durable')).reverse()) {
      const logZxid = this.lastZxidIn(namespace.getDurable(`${directory}/${name}`) as SimulatedFile);
      if (logZxid !== null) return logZxid > snapshotZxid ? logZxid : snapshotZxid;
    }
    return snapshotZxid;
  }

  private lastZxidIn(log: SimulatedFile): Zxid | null {
    const known = this.lastEntryOffsets.get(log);
    // The entry is gone if the log has been truncated.
    let offset = known !== undefined && this.entryAt(log, known) ? known : FILE_HEADER_BYTES;
    let last: Zxid | null = null;
    for (let entry = this.entryAt(log, offset); entry; entry = this.entryAt(log, offset)) {
      this.lastEntryOffsets.set(log, offset);
      last = entry.zxid;
      offset += ENTRY_PREFIX_BYTES + entry.bytes.length + 1;
    }
    return last;
  }

  /** @returns undefined unless the file has a proposal there, byte for byte */
  private entryAt({ durable }: SimulatedFile, offset: number): ReturnType<ZabChecker['proposal']> {
    const read = (at: number, length: number): Buffer => {
      const bytes = Buffer.alloc(length);
      durable.read(bytes, offset + at);
      return bytes;
    };
    const proposal = this.checker.proposal(zxid(read(ZXID_OFFSET, 8).readBigInt64BE()));
    return proposal?.bytes.equals(read(ENTRY_PREFIX_BYTES, proposal.bytes.length)) ? proposal : undefined;
  }
}
