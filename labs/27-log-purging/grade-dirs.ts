/** In-memory data directories for the unit checks of lab 27. They hold only file names, and record every operation. */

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

/** Parses a name such as `snapshot.1e`. */
export const snapshot = (name: string): SnapshotFileName => parseSnapshotName(name) as SnapshotFileName;
export const log = (name: string): LogFileName => parseLogName(name) as LogFileName;

/** Formats each decision like `log.1 outdated`. */
export const formatDecisions = (decisions: readonly PurgeDecision[]): string[] =>
  decisions.map(({ file, reason }) => `${file.name} ${reason}`);

export class InMemoryDirs implements PurgeableDirs {
  /** The snapshots that were passed to `isValid`. */
  readonly read: string[] = [];
  /** Called during each verification. */
  onRead: (() => void) | null = null;
  /** Called after each deletion. */
  onRemove: (() => void) | null = null;
  private readonly attempt: Pick<Attempt, 'record'>;
  private readonly names: Set<string>;
  private readonly corrupt: ReadonlySet<string>;

  constructor(attempt: Pick<Attempt, 'record'>, names: readonly string[], corrupt: readonly string[] = []) {
    this.attempt = attempt;
    this.names = new Set(names);
    this.corrupt = new Set(corrupt);
    const corruptNote = corrupt.length === 0 ? '' : ` (corrupt: ${corrupt.join(', ')})`;
    attempt.record(`the directory contains ${names.join(', ')}${corruptNote}`);
  }

  get snapshots(): SnapshotFileName[] {
    return sortSnapshotNames(this.names);
  }

  get logs(): LogFileName[] {
    return sortLogNames(this.names);
  }

  get remaining(): string[] {
    return [...this.snapshots.toReversed(), ...this.logs].map(({ name }) => name);
  }

  async isValid({ name }: SnapshotFileName): Promise<boolean> {
    this.read.push(name);
    this.onRead?.();
    return this.names.has(name) && !this.corrupt.has(name);
  }

  async remove({ name }: SnapshotFileName | LogFileName): Promise<void> {
    this.attempt.record(`${name} is deleted`);
    this.names.delete(name);
    this.onRemove?.();
  }

  /** Simulates a concurrent change to the directories. */
  change(description: string, change: (names: Set<string>) => void): void {
    this.attempt.record(description);
    change(this.names);
  }
}
