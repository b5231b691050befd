/** The parent's handle on a member of a local ensemble: a child process that can be killed and restarted. */
import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { MemberCommand, MemberStatus } from '#08-cluster-startup/status/member-status.js';
import { executableVersion } from '#commands/build-info.node.js';
import type { MemberLayout } from '#commands/server/ensemble/ensemble-layout.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { restoreNextTick } from '#runtime/node/real-timers.node.js';

/** Receives a line of a member's log. */
export type LogListener = (memberId: number, line: string) => void;

export class LocalMember {
  readonly layout: MemberLayout;
  private readonly onChange: () => void;
  private readonly onLog: LogListener | undefined;
  private isClosed = false;
  private child: ChildProcess | null = null;
  private lastStatus: MemberStatus | null = null;
  /** The number of commands sent to the current process. */
  private commandCount = 0;
  /** Resolves when the process exits. Already resolved if there is none. */
  private exited: Promise<void> = Promise.resolve();

  /** @param onChange called when the member reports a new status or exits */
  constructor(layout: MemberLayout, onChange: () => void, onLog?: LogListener) {
    this.layout = layout;
    this.onChange = onChange;
    this.onLog = onLog;
  }

  /** Null if the process is not running. */
  get pid(): number | null {
    return this.child?.pid ?? null;
  }

  /** Null if the process is not running or has not reported yet. */
  get status(): MemberStatus | null {
    return this.lastStatus;
  }

  /**
   * Starts the member with its existing data and waits for its first status report. It may not have a leader yet.
   * @throws {Error} (as a rejection) with the last error from its log, if it exits first
   */
  async start(): Promise<void> {
    if (this.isClosed) throw new Error(`cannot start member ${this.layout.id}: the ensemble is closed`);
    if (this.child !== null) return;
    restoreNextTick();
    const child = this.spawn();
    this.child = child;
    this.commandCount = 0;
    this.exited = new Promise((resolve) => {
      // Unlike `exit`, `close` waits until the log has been read to its end.
      child.once('close', (_, signal) => {
        if (signal !== null) this.logKill(signal);
        this.child = null;
        this.lastStatus = null;
        this.onChange();
        resolve();
      });
    });
    const firstStatus = new Promise<void>((resolve) => {
      child.on('message', (status: MemberStatus) => {
        this.lastStatus = status;
        this.onChange();
        resolve();
      });
    });
    await Promise.race([firstStatus, this.exited]);
    if (this.lastStatus === null)
      throw new Error(`member ${this.layout.id} failed to start: ${readLastError(this.layout.logFile)}`);
  }

  private spawn(): ChildProcess {
    const { id, configFile, logFile } = this.layout;
    const { onLog } = this;
    const args = [...inheritedFlags(), findExecutable(), 'member', configFile];
    const log = openSync(logFile, 'a');
    const child = spawn(process.execPath, args, {
      stdio: ['ignore', log, onLog ? 'pipe' : log, 'ipc'],
      serialization: 'advanced',
    });
    closeSync(log);
    if (onLog && child.stderr) {
      createInterface({ input: child.stderr }).on('line', (line) => {
        appendFileSync(logFile, `${line}\n`);
        onLog(id, line);
      });
    }
    return child;
  }

  /** A killed process cannot log why it stopped. */
  private logKill(signal: NodeJS.Signals): void {
    const { id, logFile } = this.layout;
    const write = (entry: string): void => {
      // A test may have removed the directory.
      if (existsSync(logFile)) appendFileSync(logFile, entry);
      this.onLog?.(id, entry.trimEnd());
    };
    new RealLog({ write }).info(`the process was killed by ${signal}`);
  }

  /** Stops the member permanently, so that a concurrent restart cannot leave a process behind. */
  close(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.isClosed = true;
    return this.kill(signal);
  }

  /** Sends a signal and waits for the process to exit. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    this.child?.kill(signal);
    await this.exited;
  }

  /** @returns the member's status after it has executed the command, or null if it is not running */
  async sendCommand(command: MemberCommand): Promise<MemberStatus | null> {
    const { child } = this;
    if (child === null) return null;
    restoreNextTick();
    const expectedCount = ++this.commandCount;
    const acknowledged = new Promise<MemberStatus>((resolve) => {
      const onMessage = (status: MemberStatus): void => {
        if (status.commandCount < expectedCount) return;
        child.off('message', onMessage);
        resolve(status);
      };
      child.on('message', onMessage);
    });
    // Sending fails if the process is exiting, which ends the wait as well.
    child.send(command, () => {});
    return (await Promise.race([acknowledged, this.exited])) ?? null;
  }
}

/** Finds the `zoowalk` executable: this file under any name, next to the bundled library, or in a checkout's dist/. */
function findExecutable(): string {
  const self = fileURLToPath(import.meta.url);
  if (executableVersion !== null) return self;
  const moduleDir = dirname(self);
  const candidates = [join(moduleDir, 'zoowalk.js'), join(moduleDir, '../../../../dist/zoowalk.js')];
  const executable = candidates.find((path) => existsSync(path));
  if (executable === undefined)
    throw new Error(
      `cannot start ensemble members: the executable ${candidates[0]} is missing; in a checkout, run npm run build`,
    );
  return executable;
}

/** Passes on flags such as `--conditions=lab-15`, so that the members also run the learner's file and name its lines. */
const inheritedFlags = (): string[] =>
  process.execArgv.filter((argument) => /^(?:--conditions=|-C=|--enable-source-maps$)/.test(argument));

/** Returns the last error in the log, which explains why the member exited. */
function readLastError(logFile: string): string {
  const text = readFileSync(logFile, 'utf8').trimEnd();
  return text.slice(text.lastIndexOf(' ERROR ') + 1).replace(/^ERROR\s+/, '');
}
