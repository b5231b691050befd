/**
 * Runs recovery on a copy of one server's disk, between any two of its disk steps, and after every real restart. The
 * copy loses power, at once or during a first recovery, so each check tries crashes that the run need not survive.
 *
 * - `recovery-gives-a-real-tree`: the server has had exactly these nodes, stats, ACLs, sessions and this digest.
 * - `recovery-keeps-acknowledged-writes`.
 * - `only-a-damaged-disk-prevents-recovery`: one with a rotten byte, or a torn write that looks like one, because a
 *   later entry of its batch has survived. A crash alone leaves no sign of missing transactions.
 */
import { DataTree } from '#01-data-model/data-tree.js';
import { hex, NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { maxElementBytes } from '#07-standalone-startup/config/server-config.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { type ResolvedSettings, resolveSettings } from '#32-storage/database/database-settings.js';
import type { Database } from '#32-storage/database.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { loadDatabase } from '#32-storage/startup/open-database.js';
import { incompleteFuzzySnapshotError, RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';
import { ExpectedData } from '#simulator/cluster/ensemble/expected-data.js';
import type { SimulatedMember } from '#simulator/cluster/ensemble/simulated-member.js';
import { intercept } from '#simulator/cluster/ensemble/with-overrides.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { DiskEvent } from '#simulator/world/simulation-event.js';

/** How often a step is followed by a check. Appends to the log are all alike, and a new snapshot, a restart, a TRUNC or a SNAP is rare. */
const CHECK_PROBABILITY = { append: 1 / 100, usual: 1 / 20, rare: 1 / 3 };
const MAX_RECOVERY_STEPS = 16;

export class RecoveryChecker {
  /** The number of copies that were recovered. */
  count = 0;
  private readonly member: SimulatedMember;
  private readonly settings: ResolvedSettings;
  private readonly fail: ReportViolation;
  /** Separate from the run's, so that a check does not change the run. */
  private readonly simulation: Simulation;
  private readonly scratch: SimulatedMachine;
  /** What recovery may give: the current history and, while a snapshot replaces it, the next one. */
  private histories!: [ExpectedData, ...ExpectedData[]];
  /** Where the log is being truncated. */
  private truncationZxid: Zxid | null = null;

  constructor(member: SimulatedMember, seed: number, fail: ReportViolation) {
    const { server } = member.configuration;
    this.member = member;
    this.settings = resolveSettings({ ...server, maxElementBytes: maxElementBytes(server) });
    this.fail = fail;
    this.simulation = new Simulation({ seed });
    this.scratch = this.simulation.machine(member.machine.name);
    this.onEmptyDisk();
  }

  onEmptyDisk(): void {
    this.histories = [new ExpectedData({ tree: DataTree.fresh(this.settings), sessionTimeoutsMs: new Map() })];
  }

  onDiskStep({ kind, path }: DiskEvent): void {
    const isAppend = (kind === 'write' || kind === 'sync') && path.includes('/log.');
    const isNewSnapshot = kind === 'sync' && path === this.settings.snapshotDirectory;
    const isRestart = !this.member.isStarted && this.histories[0].acknowledgedZxid > NO_ZXID;
    const isUsual = !isNewSnapshot && !isRestart && this.histories.length === 1 && this.truncationZxid === null;
    const probability = CHECK_PROBABILITY[isAppend ? 'append' : isUsual ? 'usual' : 'rare'];
    if (this.scratch.disk.random.withProbability(probability)) this.recoverCopy();
  }

  /** A process has recovered its data, on which it may rely from now on. */
  onStart(database: Database): void {
    const { tree, sessionTimeoutsMs } = database;
    const history = this.check({ tree, sessionTimeoutsMs: new Map(sessionTimeoutsMs) }, 'a restart');
    if (history) this.histories = [history];
    this.endTruncation(tree.lastProcessedZxid);
    this.follow(database);
  }

  private recoverCopy(): void {
    const { scratch, member } = this;
    this.count++;
    scratch.disk.namespace = member.machine.disk.namespace.clone();
    const wasRotten = scratch.disk.rottenFiles.length > 0;
    const isKilledFirst = scratch.disk.random.withProbability(1 / 2);
    const when = isKilledFirst ? 'a kill now and a power loss during its recovery' : 'a power loss now';
    try {
      if (isKilledFirst) this.interruptRecovery();
      scratch.crash();
      scratch.restart();
      const recovered = this.recover();
      this.check(recovered, when);
      if (recovered.digestMismatches > 0)
        this.fail('recovery-gives-a-real-tree', `after ${when}, server ${member.id} replays to a wrong digest`);
    } catch (error) {
      // A power loss can bring back a rotten file that had been replaced.
      const isRotten = wasRotten || scratch.disk.rottenFiles.length > 0;
      if (isRotten && (error instanceof TxnLogError || error instanceof RecoveryError)) return;
      if (error instanceof TxnLogError && error.message.includes('a valid entry follows')) return;
      this.fail('only-a-damaged-disk-prevents-recovery', `after ${when}, server ${member.id} reports ${error}`);
    }
  }

  private interruptRecovery(): void {
    let stepsLeft = this.scratch.disk.random.integer(MAX_RECOVERY_STEPS);
    const stopListening = this.simulation.onEvent((event) => {
      if ('path' in event && stepsLeft-- === 0) this.scratch.crash();
    });
    try {
      this.recover();
    } catch (error) {
      if (this.scratch.isRunning) throw error;
    } finally {
      stopListening();
    }
  }

  /** The blocking part of `openDatabase`. */
  private recover(): RecoveryResult {
    const { recovered, findings, cleanUp } = loadDatabase({ ...this.scratch.world, log: SILENT_LOG }, this.settings);
    if (findings.isLogTailMissing) throw incompleteFuzzySnapshotError(this.settings);
    cleanUp();
    return recovered;
  }

  /** @returns the history that the data belongs to */
  private check(data: TreeAndSessions, when: string): ExpectedData | undefined {
    const { lastProcessedZxid: last } = data.tree;
    const recovery = `after ${when}, server ${this.member.id} recovers 0x${hex(last)}`;
    const history = this.histories.findLast((each) => each.compare(data) === null);
    if (!history) this.fail('recovery-gives-a-real-tree', `${recovery}, but ${this.histories[0].compare(data)}`);
    else if (last < history.acknowledgedZxid && last < (this.truncationZxid ?? history.acknowledgedZxid))
      this.fail('recovery-keeps-acknowledged-writes', `${recovery}, not 0x${hex(history.acknowledgedZxid)}`);
    return history;
  }

  /** Does to the model what the server does to its database. */
  private follow(database: Database): void {
    intercept(database, 'append', (append, transaction) => {
      this.histories[0].append(transaction);
      append();
    });
    intercept(database, 'appendSerialized', (append, { bytes }) => {
      this.histories[0].append(decodeTransaction(bytes));
      append();
    });
    // An ensemble member acknowledges what it has logged, and a standalone server what it has applied.
    intercept(database, 'commit', (commit) => {
      const { lastAppendedZxid } = database;
      const committed = commit();
      committed.then(() => this.acknowledge(lastAppendedZxid), noop);
      return committed;
    });
    intercept(database, 'apply', (apply, { header }) => {
      if (this.member.peer === null) this.acknowledge(header.zxid);
      return apply();
    });
    intercept(database, 'truncateTo', async (truncate, last) => {
      this.truncationZxid = last;
      const isTruncated = await truncate();
      if (isTruncated) this.endTruncation(last);
      this.truncationZxid = null;
      return isTruncated;
    });
    intercept(database, 'replaceWith', async (replace, data) => {
      const next = new ExpectedData(data);
      this.histories.push(next);
      await replace();
      this.histories = [next];
    });
  }

  private acknowledge(last: Zxid): void {
    const [history] = this.histories;
    if (last > history.acknowledgedZxid) history.acknowledgedZxid = last;
  }

  private endTruncation(last: Zxid): void {
    this.histories[0].truncate(last);
    this.truncationZxid = null;
  }
}

const noop = (): void => {};
