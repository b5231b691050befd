/** The log of a simulated machine. Entries are kept in memory and emitted as simulation events. */

import type { Log } from '#00-introduction/world.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';

export interface LogEntry {
  readonly atMs: number;
  readonly level: 'info' | 'warn' | 'error';
  readonly message: string;
  readonly cause: unknown;
}

/** The number of entries that a machine retains. The oldest are dropped first. */
const MAX_ENTRIES = 1000;

export class SimulatedLog implements Log {
  private readonly incarnation: MachineIncarnation;
  private readonly entries: LogEntry[];

  /** @param entries the array that stores the entries; it survives crashes */
  constructor(incarnation: MachineIncarnation, entries: LogEntry[]) {
    this.incarnation = incarnation;
    this.entries = entries;
  }

  info(message: string): void {
    this.add('info', message, undefined);
  }

  warn(message: string, cause?: unknown): void {
    this.add('warn', message, cause);
  }

  error(message: string, cause?: unknown): void {
    this.add('error', message, cause);
  }

  private add(level: LogEntry['level'], message: string, cause: unknown): void {
    if (this.incarnation.hasEnded) return;
    const { timeline, name } = this.incarnation;
    this.entries.push({ atMs: timeline.nowMs, level, message, cause });
    if (this.entries.length > MAX_ENTRIES) this.entries.shift();
    if (timeline.hasListeners) timeline.emit({ kind: 'log', machine: name, level, message, cause: formatCause(cause) });
  }
}

function formatCause(cause: unknown): string | null {
  if (cause === undefined) return null;
  return cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause);
}
