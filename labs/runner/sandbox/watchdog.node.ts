/**
 * Monitors the check process through its events, and kills it if it is silent for too long or uses too much memory.
 * Looping code cannot be asked to exit, but hang-locator.node.ts reports its location before the kill.
 */
import { closeSync, fstatSync, openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import type { RunEvent, RunRequest, TerminationReason } from './protocol.js';

/** Includes the off-heap memory of Node and the tools. */
const RESIDENT_LIMIT_MB = 1500;

/** The maximum time between events: while the checks load, during a simulated run, and in any other check. */
export type TimeLimitsMs = Readonly<Record<'load' | 'run' | 'check', number>>;

/**
 * For code that loops. Far more than correct code needs: load on the machine increases wall time, but not this
 * process's CPU time.
 */
const CPU_LIMITS_MS: TimeLimitsMs = { load: 8000, run: 20_000, check: 5000 };
/** For code that waits. */
const WALL_LIMITS_MS: TimeLimitsMs = { load: 120_000, run: 120_000, check: 60_000 };

/** Locating a hang pauses the code a dozen times, which is slow on a busy machine. */
const HANG_REPORT_TIMEOUT_MS = 60_000;

const POLL_INTERVAL_MS = 100;

export class Watchdog {
  /** Why the process was killed; null if it was not. */
  reason: TerminationReason | null = null;
  /** The highest resident memory observed. */
  peakMb = 0;
  private readonly pid: number;
  private readonly request: Pick<RunRequest, 'eventsFile' | 'stuckFile'>;
  private readonly onEvent: (event: RunEvent) => void;
  private readonly cpuLimitsMs: TimeLimitsMs;
  private timer: NodeJS.Timeout | null = null;
  private offset = 0;
  private phase: keyof TimeLimitsMs = 'load';
  private lastEventMs = 0;
  private lastEventCpuMs = 0;
  private hangReportRequestedMs: number | null = null;
  private hasHangReport = false;

  constructor(
    pid: number,
    request: Watchdog['request'],
    onEvent: (event: RunEvent) => void,
    cpuLimitsMs: Partial<TimeLimitsMs> = {},
  ) {
    this.pid = pid;
    this.request = request;
    this.onEvent = onEvent;
    this.cpuLimitsMs = { ...CPU_LIMITS_MS, ...cpuLimitsMs };
  }

  start(): void {
    this.recordActivity();
    this.timer = setInterval(() => this.poll(), POLL_INTERVAL_MS);
  }

  /** Must be called after the process has exited. */
  stop(): void {
    clearInterval(this.timer ?? undefined);
    this.readEvents();
  }

  private poll(): void {
    this.readEvents();
    this.peakMb = Math.max(this.peakMb, residentMb(this.pid) ?? 0);
    if (this.peakMb > RESIDENT_LIMIT_MB) this.kill('memory');
    else if (this.hangReportRequestedMs !== null) {
      if (this.hasHangReport || performance.now() - this.hangReportRequestedMs > HANG_REPORT_TIMEOUT_MS)
        this.kill('hang');
    } else if (this.isUnresponsive()) {
      this.hangReportRequestedMs = performance.now();
      writeFileSync(this.request.stuckFile, '');
    }
  }

  private isUnresponsive(): boolean {
    const wallMs = performance.now() - this.lastEventMs;
    const cpuMs = cpuMsOf(this.pid);
    // Fall back to wall time where CPU time is unavailable.
    const busyMs = cpuMs === null ? wallMs : cpuMs - this.lastEventCpuMs;
    return busyMs > this.cpuLimitsMs[this.phase] || wallMs > WALL_LIMITS_MS[this.phase];
  }

  private readEvents(): void {
    for (const line of this.readNewLines()) {
      const event = JSON.parse(line) as RunEvent;
      // An unhandled error can surface in the middle of a run.
      if (event.event !== 'stray') this.phase = event.event === 'seed' ? 'run' : 'check';
      if (event.event === 'stuck') this.hasHangReport = true;
      this.recordActivity();
      this.onEvent(event);
    }
  }

  private readNewLines(): string[] {
    const file = openSync(this.request.eventsFile, 'r');
    const bytes = Buffer.alloc(fstatSync(file).size - this.offset);
    readSync(file, bytes, 0, bytes.length, this.offset);
    closeSync(file);
    // The last line may be incomplete.
    const completeBytes = bytes.lastIndexOf('\n') + 1;
    this.offset += completeBytes;
    return bytes.toString('utf8', 0, completeBytes).split('\n').slice(0, -1);
  }

  private recordActivity(): void {
    this.lastEventMs = performance.now();
    this.lastEventCpuMs = cpuMsOf(this.pid) ?? 0;
  }

  private kill(reason: TerminationReason): void {
    clearInterval(this.timer ?? undefined);
    this.reason = reason;
    process.kill(this.pid, 'SIGKILL');
  }
}

const CLOCK_TICK_MS = 10;

/** A process's CPU time; null if this platform does not provide it. */
function cpuMsOf(pid: number): number | null {
  try {
    // User and system time are fields 14 and 15. Skip the parenthesized name, which may contain any character.
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    return (Number(fields[11]) + Number(fields[12])) * CLOCK_TICK_MS;
  } catch {
    return null;
  }
}

/** A process's resident memory; null if this platform does not provide it. */
function residentMb(pid: number): number | null {
  try {
    const kilobytes = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return kilobytes === undefined ? null : Number(kilobytes) / 1024;
  } catch {
    return null;
  }
}
