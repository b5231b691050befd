/**
 * Reads the committed transactions from the servers' transaction logs. It runs after every fault, because a server that receives
 * a snapshot from its leader discards its logs.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { DiskError } from '#00-introduction/world.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { logsFrom, sortLogNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { withSource } from '#commands/files/file-source.node.js';
import type { LogRecord } from '#tests/faults/history-check.js';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

/** The end of a log may be half written, or torn by a kill. */
const READ_OPTIONS = { isLastLog: true, onTornTail: 'cut', checkPadding: false } as const;

export class LogCollector {
  readonly records: LogRecord[] = [];
  private readonly servers: EnsembleUnderTest;
  private readonly lastCollected = new Map<number, Zxid>();

  constructor(servers: EnsembleUnderTest) {
    this.servers = servers;
  }

  /**
   * Reads the logs of running servers. A read that races with a write stops there, and the next call continues it.
   * @param committed a transaction that every server has applied: whatever precedes it in a log is committed too
   */
  async collectWhileRunning(committed: Zxid): Promise<void> {
    for (const server of this.servers.members.keys()) {
      try {
        await this.collectFrom(server, committed);
      } catch (error) {
        if (!(error instanceof TxnLogError || error instanceof DiskError)) throw error;
      }
    }
  }

  /** @throws {TxnLogError | DiskError} (as a rejection) if a log is corrupt or unreadable */
  async collectAfterStop(committed: Zxid): Promise<void> {
    for (const server of this.servers.members.keys()) await this.collectFrom(server, committed);
  }

  private async collectFrom(server: number, committed: Zxid): Promise<void> {
    const directory = join(this.servers.member(server).dataDir, VERSION_DIR);
    const after = this.lastCollected.get(server) ?? NO_ZXID;
    for (const { name } of logsFrom(sortLogNames(readdirSync(directory)), after)) {
      // The proxies run on this event loop: blocking it for long would partition the ensemble.
      await nextTurn();
      withSource(join(directory, name), (source) => {
        let previous: Zxid | null = null;
        for (const { transaction } of readTxnLog(source, READ_OPTIONS)) {
          const { zxid } = transaction.header;
          if (zxid > committed) return;
          if (zxid > after) {
            this.records.push({ server, txn: { zxid, bytes: encodeTransaction(transaction) }, previous });
            this.lastCollected.set(server, zxid);
          }
          previous = zxid;
        }
      });
    }
  }
}
