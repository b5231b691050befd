/**
 * The `Log` implementation for real processes. The text format has one line per entry, with the time, level and
 * message, followed by the cause on indented lines:
 *
 *     2026-01-31T12:00:00.000Z WARN  cannot read the configuration
 *         DiskError: cannot open /etc/zoo.cfg: no such file or directory (ENOENT)
 *
 * The JSON format has one object per line:
 *
 *     {"time":"2026-01-31T12:00:00.000Z","level":"warn","message":"cannot read …","cause":"DiskError: cannot open …"}
 *
 * Control characters are escaped, so text from a peer cannot inject log lines or terminal escape sequences.
 *
 * Node.js queues what a pipe cannot take at once. If that queue grows too long, entries are dropped, and one entry counts them.
 */
import { userInfo } from 'node:os';
import { types } from 'node:util';
import { DiskError, type Log, NetworkError } from '#00-introduction/world.js';
import { type AuditEvent, formatAuditEvent } from '#runtime/audit-event.js';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';
import { printable, printableJson } from '#runtime/printable.js';

export type LogLevel = 'info' | 'warn' | 'error';

const LEVELS: readonly LogLevel[] = ['info', 'warn', 'error'];

/** The fraction of the heap that entries may take while they wait for a slow reader. */
const MAX_UNSENT = 1 / 8;

export const LOG_FORMATS = ['text', 'json'] as const;

export type LogFormat = (typeof LOG_FORMATS)[number];

export interface RealLogOptions {
  /** The minimum level to log. Audit events are always logged. Default: `info`. */
  readonly level?: LogLevel;
  /** Default: `text` */
  readonly format?: LogFormat;
  /** Receives each entry, including its trailing newline. Default: writes to standard error. */
  readonly write?: (entry: string) => void;
}

export class RealLog implements Log {
  /** Whether this process has logged an audit record. */
  static hasAudited = false;
  private readonly minLevel: number;
  private readonly isJson: boolean;
  private readonly write: (entry: string) => void;
  private readonly usesStderr: boolean;
  private readonly maxUnsentBytes = MAX_UNSENT * heapLimitBytes();
  private dropped = { audit: 0, other: 0 };
  private userName: string | undefined;

  constructor(options: RealLogOptions = {}) {
    this.minLevel = LEVELS.indexOf(options.level ?? 'info');
    this.isJson = options.format === 'json';
    this.write = options.write ?? ((entry) => void process.stderr.write(entry));
    this.usesStderr = options.write === undefined;
  }

  get unsentBytes(): number {
    return this.usesStderr ? process.stderr.writableLength : 0;
  }

  afterSent(run: () => void): void {
    process.stderr.write('', run);
  }

  info(message: string): void {
    this.entry('info', message);
  }

  warn(message: string, cause?: unknown): void {
    this.entry('warn', message, cause);
  }

  error(message: string, cause?: unknown): void {
    this.entry('error', message, cause);
  }

  audit(event: AuditEvent): void {
    RealLog.hasAudited = true;
    if (this.drops('audit')) return;
    this.userName ??= processUserName();
    const eventWithUser = { ...event, user: event.user ?? this.userName };
    if (this.isJson) this.writeJson('audit', eventWithUser);
    else this.write(`${linePrefix('audit')}${formatAuditEvent(eventWithUser)}\n`);
  }

  private entry(level: LogLevel, message: string, cause?: unknown): void {
    if (LEVELS.indexOf(level) < this.minLevel || this.drops('other')) return;
    const formattedCause = cause === undefined ? undefined : formatCause(cause);
    if (this.isJson) {
      this.writeJson(level, { message, cause: formattedCause });
      return;
    }
    const line = `${linePrefix(level)}${printable(message)}\n`;
    this.write(formattedCause === undefined ? line : `${line}${indent(formattedCause)}\n`);
  }

  /** Once the queue is full, drops all entries until it is empty, so that the log has a single gap. */
  private drops(kind: 'audit' | 'other'): boolean {
    const { dropped } = this;
    const isDropping = dropped.audit + dropped.other > 0;
    if (!isDropping && this.unsentBytes < this.maxUnsentBytes) return false;
    dropped[kind]++;
    if (!isDropping) this.afterSent(() => this.reportDropped());
    return true;
  }

  private reportDropped(): void {
    const { audit, other } = this.dropped;
    this.dropped = { audit: 0, other: 0 };
    this.error(`dropped ${audit} audit records and ${other} other entries, because the log was read too slowly`);
  }

  private writeJson(level: string, fields: object): void {
    this.write(`${printableJson({ time: new Date().toISOString(), level, ...fields })}\n`);
  }
}

const linePrefix = (level: string): string => `${new Date().toISOString()} ${level.toUpperCase().padEnd(5)} `;

/** Falls back to the numeric UID, because a container may run as a user that has no name. */
function processUserName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.());
  }
}

function indent(text: string): string {
  return text
    .split('\n')
    .map((line) => `    ${printable(line)}`)
    .join('\n');
}

/** Formats an error's stack trace and its chain of causes. I/O errors are formatted without a stack trace. */
function formatCause(cause: unknown): string {
  if (!types.isNativeError(cause)) return String(cause);
  const text = isIoError(cause) ? `${cause.name}: ${cause.message}` : (cause.stack ?? String(cause));
  return cause.cause === undefined ? text : `${text}\ncaused by ${formatCause(cause.cause)}`;
}

/** An I/O error is not a bug and its message says what failed and where, so a stack trace would only be noise. */
function isIoError(cause: Error): boolean {
  return cause instanceof NetworkError || cause instanceof DiskError;
}
