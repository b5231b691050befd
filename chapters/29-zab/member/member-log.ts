/**
 * The transaction log of an ensemble member: makes proposals durable and reports when they are.
 *
 * It never waits for the disk on the event loop. The other members can form a quorum without this disk, and they must
 * keep getting replies to their pings and requests while it is slow.
 */
import { type BatchSettings, TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import { type EnsembleMember, syncLimitMs } from '#29-zab/member/ensemble-member.js';
import type { Database } from '#32-storage/database.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { threshold } from '#runtime/threshold.js';

/**
 * How far a log or a follower may fall behind the committed transactions. That much waits in memory for it. Beyond the
 * limit, the slow server leaves the ensemble and synchronizes again.
 */
export const MAX_LAG_BYTES = 0x800_0000;

/** This server's disk cannot keep up with the ensemble. */
export class LogStalledError extends Error {
  override readonly name = 'LogStalledError';
}

export interface MemberLogCallbacks {
  /** Called when a transaction and all earlier ones are durable. */
  readonly onLogged: (txn: LoggedTxn) => void;
  /** Called after `onLogged` has been called for every transaction of one group commit. */
  readonly onBatchDone?: () => void;
  /** Called when the log cannot be written. Nothing becomes durable after that. */
  readonly onFailure: (error: unknown) => void;
}

export class MemberLog {
  private readonly database: Database;
  private readonly syncLimitMs: number;
  private readonly syncProcessor: TunedSyncProcessor<LoggedTxn>;
  /** The size of the transactions that were added and are not durable yet. */
  private unloggedBytes = 0;

  constructor(member: EnsembleMember, settings: BatchSettings, callbacks: MemberLogCallbacks) {
    const { onLogged, onBatchDone = () => {}, onFailure } = callbacks;
    this.database = member.database;
    this.syncLimitMs = syncLimitMs(member);
    const process = (txn: LoggedTxn): void => {
      this.unloggedBytes -= txn.bytes.length;
      onLogged(txn);
    };
    this.syncProcessor = new TunedSyncProcessor<LoggedTxn>(
      { clock: member.world.clock, onBatchDone, onFailure },
      // A flush writes everything that was added, so a smaller batch would only delay the ACKs of durable transactions.
      // The limit still ends a flush delay early.
      settings.flushDelayMs > 0 ? settings : { ...settings, maxBatchSize: 0 },
      this.database,
      { process },
    );
  }

  /** Appends immediately instead of with the next batch, so that no transaction is skipped if the role ends first. */
  add(txn: LoggedTxn): void {
    this.unloggedBytes += txn.bytes.length;
    this.database.appendSerialized(txn);
    this.syncProcessor.process(txn);
  }

  /** Whether writes should slow down, so that a burst does not take this log to `MAX_LAG_BYTES`. */
  isBehind(uncommittedBytes: number): boolean {
    return this.unloggedBytes - uncommittedBytes > threshold(MAX_LAG_BYTES) / 16;
  }

  /**
   * Why this server should leave the ensemble because of its disk; null while the log keeps up.
   * @param uncommittedBytes the size of the transactions that were added and are not committed yet
   */
  stallReason(uncommittedBytes: number): string | null {
    if (this.unloggedBytes - uncommittedBytes > threshold(MAX_LAG_BYTES)) {
      return `the transaction log is more than ${MAX_LAG_BYTES >> 20} MiB behind the ensemble; ${DISK_ADVICE}`;
    }
    if (this.syncProcessor.flushElapsedMs() > this.syncLimitMs) {
      return `a write or fsync of the transaction log has exceeded syncLimit (${this.syncLimitMs} ms); ${DISK_ADVICE}`;
    }
    return null;
  }

  stop(): void {
    this.syncProcessor.stop();
  }
}

const DISK_ADVICE = 'check the disk that holds dataLogDir. This server rejoins when the disk has caught up';
