/**
 * Runs a purge that is interrupted during one of its disk operations. How it continues after the files have changed is
 * up to the learner, so this checks that each deletion is safe instead of comparing with the reference.
 */
import { DiskError } from '#00-introduction/world.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';
import type { purge as Purge } from '#27-log-purging/purge.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { reach } from '../runner/checks/situations.js';
import { InMemoryDirs } from './grade-dirs.js';
import { PURGE_SITUATIONS } from './grade-situations.js';

export interface Interruption {
  readonly event: 'stop' | 'replace' | 'lose' | 'fail';
  /** The number of the deletion that is interrupted, or 0 for the first verification. */
  readonly during: number;
  /** Selects the retained snapshot that is lost. */
  readonly victim: number;
}

export interface Scenario {
  readonly names: readonly string[];
  readonly corrupt: readonly string[];
  readonly count: number;
  readonly interruption: Interruption | null;
}

/** @returns the outcome, if the contract determines it */
export async function runPurge(attempt: Attempt, purge: typeof Purge, scenario: Scenario): Promise<unknown> {
  const dirs = new InterruptedDirs(attempt, scenario);
  attempt.record(`purge(dirs, ${scenario.count}, isStopped)`);
  const outcome = await purge(dirs, scenario.count, () => dirs.isStopped).then(
    (removed) => removed.map(({ name }) => name),
    (error: unknown) => {
      if (error instanceof DiskError) return 'rejected with DiskError';
      throw error;
    },
  );
  if (dirs.violation !== null) attempt.fail(dirs.violation.expected, dirs.violation.got, 'a deletion');
  if (!dirs.hasChanged) return { outcome, remaining: dirs.remaining };
  // An answer cannot tell whether `remove` still found a file.
  const reported = Array.isArray(outcome) ? outcome.filter((name) => !dirs.alreadyGone.includes(name)) : outcome;
  attempt.equal(reported, dirs.deleted, 'the result of purge');
  return null;
}

class InterruptedDirs extends InMemoryDirs {
  isStopped = false;
  hasChanged = false;
  /** The files passed to `remove`, by whether they still existed. */
  readonly deleted: string[] = [];
  readonly alreadyGone: string[] = [];
  /** Reported after the purge, because the learner's code could catch an exception. */
  violation: { readonly expected: string; readonly got: string } | null = null;
  private readonly scenario: Scenario;
  private readonly record: (description: string) => void;
  private deletions = 0;
  private isDeleting = false;

  constructor(attempt: Attempt, scenario: Scenario) {
    super(attempt, scenario.names, scenario.corrupt);
    this.scenario = scenario;
    this.record = (description) => attempt.record(description);
  }

  override async isValid(file: SnapshotFileName): Promise<boolean> {
    const isValid = await super.isValid(file);
    if (this.read.length === 1 && this.scenario.interruption?.during === 0) this.interrupt();
    return isValid;
  }

  override async remove(file: SnapshotFileName | LogFileName): Promise<void> {
    this.checkDeletion(file);
    const { interruption } = this.scenario;
    const isInterrupted = ++this.deletions === interruption?.during;
    if (isInterrupted && interruption.event === 'fail') {
      if (this.deletions > 1) reach(PURGE_SITUATIONS.laterFailure);
      this.record(`deleting ${file.name} fails with EIO`);
      throw new DiskError('EIO', file.name);
    }
    (this.remaining.includes(file.name) ? this.deleted : this.alreadyGone).push(file.name);
    this.isDeleting = true;
    await super.remove(file);
    this.isDeleting = false;
    if (isInterrupted) this.interrupt();
  }

  private get validSnapshots(): SnapshotFileName[] {
    return this.snapshots.filter(({ name }) => !this.scenario.corrupt.includes(name));
  }

  private checkDeletion({ name, zxid }: SnapshotFileName | LogFileName): void {
    const forbid = (expected: string, reason: string): void => {
      this.violation ??= { expected, got: `${name} was deleted ${reason}` };
    };
    if (this.isStopped) forbid('none after the stop', 'after it');
    if (this.isDeleting) forbid('one at a time', 'before the previous deletion was durable');
    if (!this.remaining.includes(name)) return;
    const oldest = this.validSnapshots[this.scenario.count - 1];
    // A log ends where the next one starts.
    const isOutdated =
      oldest !== undefined &&
      (name.startsWith('log.')
        ? this.logs.some((log) => log.zxid > zxid && log.zxid <= oldest.zxid)
        : zxid < oldest.zxid);
    if (!isOutdated) forbid('only of a file that is outdated at that moment', 'although it was not outdated');
  }

  private interrupt(): void {
    const { event, victim } = this.scenario.interruption as Interruption;
    const isReading = this.deletions === 0;
    const lost = this.validSnapshots[victim % this.scenario.count];
    const oldest = this.snapshots.at(-1);
    if (event === 'stop') {
      reach(isReading ? PURGE_SITUATIONS.stoppedWhileReading : PURGE_SITUATIONS.stoppedWhileDeleting);
      this.record('the purge is stopped');
      this.isStopped = true;
    } else if (event === 'replace' && oldest) {
      reach(isReading ? PURGE_SITUATIONS.replacedWhileReading : PURGE_SITUATIONS.replacedWhileDeleting);
      this.hasChanged = true;
      this.change(`a snapshot from the leader replaces all files: ${oldest.name}`, (names) => {
        names.clear();
        names.add(oldest.name);
      });
    } else if (event === 'lose' && lost) {
      if (!isReading) reach(PURGE_SITUATIONS.snapshotLost);
      this.hasChanged = true;
      this.change(`an operator deletes ${lost.name}`, (names) => names.delete(lost.name));
    }
  }
}
