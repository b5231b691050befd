/** A member of a local ensemble, as the program sees it that has started it: a process that it can kill and start again. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MemberOrder, MemberStatus } from '#08-cluster-startup/member-status.js';
import type { MemberFolder } from '#commands/server/ensemble/ensemble-layout.node.js';

export class LocalMember {
  readonly folder: MemberFolder;
  private readonly changed: () => void;
  private child: ChildProcess | null = null;
  private lastStatus: MemberStatus | null = null;
  /** How many it was given since it was started. */
  private orders = 0;
  /** Settles when the process has ended; settled when there is none. */
  private ended: Promise<void> = Promise.resolve();

  /** @param changed is called when it says something new of itself, and when it has ended */
  constructor(folder: MemberFolder, changed: () => void) {
    this.folder = folder;
    this.changed = changed;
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
    const { configFile, logFile } = this.folder;
    const log = openSync(logFile, 'a');
    const child = spawn(process.execPath, [...conditions(), program(), 'member', configFile], {
      stdio: ['ignore', log, log, 'ipc'],
      serialization: 'advanced',
    });
    closeSync(log);
    this.child = child;
    this.orders = 0;
    this.ended = new Promise((resolve) => {
      child.once('exit', () => {
        this.child = null;
        this.lastStatus = null;
        this.changed();
        resolve();
      });
    });
    const first = new Promise<void>((resolve) => {
      child.on('message', (status: MemberStatus) => {
        this.lastStatus = status;
        this.changed();
        resolve();
      });
    });
    await Promise.race([first, this.ended]);
    if (this.lastStatus === null) throw new Error(`member ${this.folder.id} has not started: ${lastErrorIn(logFile)}`);
  }

  /** Sends a signal, and waits for the end. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    this.child?.kill(signal);
    await this.ended;
  }

  /** Settles when it has obeyed, or does not run. */
  async order(order: MemberOrder): Promise<void> {
    const { child } = this;
    if (child === null) return;
    const due = ++this.orders;
    const obeyed = new Promise<void>((resolve) => {
      const onMessage = ({ orders }: MemberStatus): void => {
        if (orders < due) return;
        child.off('message', onMessage);
        resolve();
      };
      child.on('message', onMessage);
    });
    child.send(order);
    await Promise.race([obeyed, this.ended]);
  }
}

/** The command `zoowalk`: beside the library, or where the checkout has it built. */
function program(): string {
  const here = dirname(fileURLToPath(import.meta.url));
  const places = [join(here, 'zoowalk.js'), join(here, '../../../../dist/zoowalk.js')];
  const found = places.find((path) => existsSync(path));
  if (found === undefined)
    throw new Error(`${places[0]} is missing: an ensemble runs in processes of its own, made of it`);
  return found;
}

/** With `--conditions=lab-15`, a learner's file runs in the place of ours: in the members, too. */
const conditions = (): string[] => process.execArgv.filter((argument) => /^(?:--conditions|-C)=/.test(argument));

/** Why it has ended: the last error in its log. */
function lastErrorIn(logFile: string): string {
  const text = readFileSync(logFile, 'utf8').trimEnd();
  return text.slice(text.lastIndexOf(' ERROR ') + 1).replace(/^ERROR\s+/, '');
}
