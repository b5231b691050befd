/** A member of a local ensemble, as the program sees it that has started it: a process that it can kill and start again. */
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
  /** How many it was given since it was started. */
  private commandCount = 0;
  /** Settles when the process has ended; settled when there is none. */
  private exited: Promise<void> = Promise.resolve();

  /** @param onChange is called when it says something new of itself, and when it has ended */
  constructor(layout: MemberLayout, onChange: () => void) {
    this.layout = layout;
    this.onChange = onChange;
  }

  /** Null when no process runs. */
  get pid(): number | null {
    return this.child?.pid ?? null;
  }

  /** Null when no process runs, or it has said nothing yet. */
  get status(): MemberStatus | null {
    return this.lastStatus;
  }

  /**
   * Starts it with the data that it has, and waits until it takes part. It may have no leader yet.
   * @throws {Error} (as a rejection) it has ended instead: with the last lines of its log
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
      throw new Error(`member ${this.layout.id} has not started: ${readLastError(logFile)}`);
  }

  /** Sends a signal, and waits for the end. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    this.child?.kill(signal);
    await this.exited;
  }

  /** Settles when it has obeyed, or does not run. */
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

/** The command `zoowalk`: beside the library, or where the checkout has it built. */
function findExecutable(): string {
  const moduleDir = dirname(fileURLToPath(import.meta.url));
  const candidates = [join(moduleDir, 'zoowalk.js'), join(moduleDir, '../../../../dist/zoowalk.js')];
  const executable = candidates.find((path) => existsSync(path));
  if (executable === undefined)
    throw new Error(`${candidates[0]} is missing: an ensemble runs in processes of its own, made of it`);
  return executable;
}

/** With `--conditions=lab-15`, a learner's file runs in the place of ours: in the members, too. */
const conditionFlags = (): string[] => process.execArgv.filter((argument) => /^(?:--conditions|-C)=/.test(argument));

/** Why it has ended: the last error in its log. */
function readLastError(logFile: string): string {
  const text = readFileSync(logFile, 'utf8').trimEnd();
  return text.slice(text.lastIndexOf(' ERROR ') + 1).replace(/^ERROR\s+/, '');
}
