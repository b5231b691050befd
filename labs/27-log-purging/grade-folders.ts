/** Folders in memory, for the unit checks: lists of names, and a note of what is done to them. */

import {
  type LogFileName,
  parseLogName,
  parseSnapshotName,
  type SnapshotFileName,
  sortLogNames,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import type { PurgeableDirs, PurgeDecision } from '#27-log-purging/purge.js';
import type { Attempt } from '../runner/checks/attempt.js';

/** `snapshot.1e` by its name. */
export const snapshot = (name: string): SnapshotFileName => parseSnapshotName(name) as SnapshotFileName;
export const log = (name: string): LogFileName => parseLogName(name) as LogFileName;

/** `log.1 outdated`, for each verdict. */
export const inWords = (verdicts: readonly PurgeDecision[]): string[] =>
  verdicts.map(({ file, reason }) => `${file.name} ${reason}`);

export class ListedFolders implements PurgeableDirs {
  /** Those that were read to find out whether they are whole. */
  readonly read: string[] = [];
  /** Is called after each removal. */
  meanwhile: (() => void) | null = null;
  private readonly attempt: Pick<Attempt, 'record'>;
  private readonly names: Set<string>;
  private readonly damaged: ReadonlySet<string>;

  constructor(attempt: Pick<Attempt, 'record'>, names: readonly string[], damaged: readonly string[] = []) {
    this.attempt = attempt;
    this.names = new Set(names);
    this.damaged = new Set(damaged);
    const notWhole = damaged.length === 0 ? '' : `, of which ${damaged.join(' and ')} is not whole`;
    attempt.record(`there are ${names.join(', ')}${notWhole}`);
  }

  get snapshots(): SnapshotFileName[] {
    return sortSnapshotNames(this.names);
  }

  get logs(): LogFileName[] {
    return sortLogNames(this.names);
  }

  get left(): string[] {
    return [...this.snapshots.toReversed(), ...this.logs].map(({ name }) => name);
  }

  async isValid({ name }: SnapshotFileName): Promise<boolean> {
    this.read.push(name);
    return !this.damaged.has(name);
  }

  async remove({ name }: SnapshotFileName | LogFileName): Promise<void> {
    this.attempt.record(`${name} is removed`);
    this.names.delete(name);
    this.meanwhile?.();
  }

  /** Somebody else changes the folders. */
  change(what: string, change: (names: Set<string>) => void): void {
    this.attempt.record(what);
    change(this.names);
  }
}
