/** The parent's handle on a member of a local ensemble: a child process that can be killed and restarted. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MemberCommand, MemberStatus } from '#08-cluster-startup/member-status.js';
import type { MemberLayout } from '#commands/server/ensemble/ensemble-layout.node.js';

export class LocalMember {
  readonly layout: MemberLayout;
  private readonly onChange: () => void;
  private child: ChildProcess | null = null;
  private lastStatus: MemberStatus | null = null;
  /** The number of commands sent to the current process. */
  private commandCount = 0;
  /** Resolves when the process exits. Already resolved if there is none. */
  private exited: Promise<void> = Promise.resolve();

  /** @param onChange called when the member reports a new status or exits */
  constructor(layout: MemberLayout, onChange: () => void) {
    this.layout = layout;
    this.onChange = onChange;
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
    if (this.child !== null) return;
    const { configFile, logFile } = this.layout;
    const log = openSync(logFile, 'a');
    const child = spawn(process.execPath, [...conditionFlags(), findExecutable(), 'member', configFile], {
      stdio: ['ignore', log, log, 'ipc'],
      serialization: 'advanced',
    });
    closeSync(log);
    this.child = child;
    this.commandCount = 0;
    this.exited = new Promise((resolve) => {
      child.once('exit', () => {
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
      throw new Error(`member ${this.layout.id} failed to start: ${readLastError(logFile)}`);
  }

  /** Sends a signal and waits for the process to exit. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    this.child?.kill(signal);
    await this.exited;
  }

  /** Resolves when the member has executed the command or is not running. */
  async sendCommand(command: MemberCommand): Promise<void> {
    const { child } = this;
    if (child === null) return;
    const expectedCount = ++this.commandCount;
    const acknowledged = new Promise<void>((resolve) => {
      const onMessage = ({ commandCount }: MemberStatus): void => {
        if (commandCount < expectedCount) return;
        child.off('message', onMessage);
        resolve();
      };
      child.on('message', onMessage);
    });
    child.send(command);
    await Promise.race([acknowledged, this.exited]);
  }
}

/** Finds the `zoowalk` executable, next to the bundled library or in a checkout's dist/. */
function findExecutable(): string {
  const moduleDir = dirname(fileURLToPath(import.meta.url));
  const candidates = [join(moduleDir, 'zoowalk.js'), join(moduleDir, '../../../../dist/zoowalk.js')];
  const executable = candidates.find((path) => existsSync(path));
  if (executable === undefined)
    throw new Error(
      `cannot start ensemble members: the executable ${candidates[0]} is missing; in a checkout, run npm run build`,
    );
  return executable;
}

/** Passes on flags such as `--conditions=lab-15`, so that the members also run the learner's file. */
const conditionFlags = (): string[] => process.execArgv.filter((argument) => /^(?:--conditions|-C)=/.test(argument));

/** Returns the last error in the log, which explains why the member exited. */
function readLastError(logFile: string): string {
  const text = readFileSync(logFile, 'utf8').trimEnd();
  return text.slice(text.lastIndexOf(' ERROR ') + 1).replace(/^ERROR\s+/, '');
}
