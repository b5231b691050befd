/**
 * Log lines for people and for `grep`: time, level, message. A cause follows in lines of its own, indented.
 *
 *     2026-01-31T12:00:00.000Z WARN  cannot read the configuration
 *         DiskError: cannot open /etc/zoo.cfg: no such file or directory (ENOENT)
 *
 * Or for programs, where each line is an object of JSON:
 *
 *     {"time":"2026-01-31T12:00:00.000Z","level":"warn","message":"cannot read …","cause":"DiskError: cannot open …"}
 *
 * Whatever a peer has sent, it begins no line of its own, and tells a terminal nothing.
 */
import { userInfo } from 'node:os';
import { types } from 'node:util';
import { type AuditEvent, auditText } from '#00-introduction/audit-event.js';
import { DiskError, type Log, NetworkError } from '#00-introduction/world.js';
import { printable, printableJson } from '#runtime/printable.js';

export type LogLevel = 'info' | 'warn' | 'error';

const LEVELS: readonly LogLevel[] = ['info', 'warn', 'error'];

export const LOG_FORMATS = ['text', 'json'] as const;

export type LogFormat = (typeof LOG_FORMATS)[number];

export interface RealLogOptions {
  /** The least level that is written. Default: `info`. What is for the audit log is always written. */
  readonly level?: LogLevel;
  /** Default: `text` */
  readonly format?: LogFormat;
  /** Takes one entry, with the line break at its end. Default: standard error. */
  readonly write?: (entry: string) => void;
}

export class RealLog implements Log {
  private readonly leastLevel: number;
  private readonly isJson: boolean;
  private readonly write: (entry: string) => void;

  constructor(options: RealLogOptions = {}) {
    this.leastLevel = LEVELS.indexOf(options.level ?? 'info');
    this.isJson = options.format === 'json';
    this.write = options.write ?? ((entry) => void process.stderr.write(entry));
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
    const whole = { ...event, user: event.user ?? userOfProcess() };
    if (this.isJson) this.object('audit', whole);
    else this.write(`${lineStart('audit')}${auditText(whole)}\n`);
  }

  private entry(level: LogLevel, message: string, cause?: unknown): void {
    if (LEVELS.indexOf(level) < this.leastLevel) return;
    const because = cause === undefined ? undefined : causeText(cause);
    if (this.isJson) {
      this.object(level, { message, cause: because });
      return;
    }
    const line = `${lineStart(level)}${printable(message)}\n`;
    this.write(because === undefined ? line : `${line}${indented(because)}\n`);
  }

  private object(level: string, fields: object): void {
    this.write(`${printableJson({ time: new Date().toISOString(), level, ...fields })}\n`);
  }
}

const lineStart = (level: string): string => `${new Date().toISOString()} ${level.toUpperCase().padEnd(5)} `;

/** Some machines have no name for who runs it: a container may run as any number. */
function userOfProcess(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.());
  }
}

function indented(text: string): string {
  return text
    .split('\n')
    .map((line) => `    ${printable(line)}`)
    .join('\n');
}

/** The stack, which begins with the message, and the causes behind it. What the World could not do has none. */
function causeText(cause: unknown): string {
  if (!types.isNativeError(cause)) return String(cause);
  const text = isOfTheWorld(cause) ? `${cause.name}: ${cause.message}` : (cause.stack ?? String(cause));
  return cause.cause === undefined ? text : `${text}\ncaused by ${causeText(cause.cause)}`;
}

/** Its message says what failed and where: behind it there is no mistake of the program to look for. */
function isOfTheWorld(cause: Error): boolean {
  return cause instanceof NetworkError || cause instanceof DiskError;
}
