/** A JVM that a case study starts, sends commands to, and kills. */
import type { ChildProcess } from 'node:child_process';
import type { Wiretap } from '#tests/case-studies/wiretap.node.js';
import { javaBinary } from '#tests/peers/peers.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';

/** Our Java programs mark their replies, because libraries also print to stdout. */
const REPLY = /^> (.*?)\r?\n/gm;

export class JavaProcess {
  readonly name: string;
  /** Its connections to ZooKeeper. */
  readonly tap: Wiretap;
  /** Resolves when the process has exited and its output is complete. */
  readonly exited: Promise<void>;
  /** The output on stderr so far. */
  log = '';
  isRunning = true;
  /** Whether an exit is part of the plan. Any other exit fails the run. */
  mayExit = false;
  private readonly child: ChildProcess;
  private stdout = '';

  constructor(name: string, tap: Wiretap, args: readonly string[], env: Readonly<Record<string, string>>) {
    this.name = name;
    this.tap = tap;
    this.child = spawnManaged(javaBinary, args, { env: { ...process.env, ...env } });
    const append = (text: unknown): void => {
      this.log += String(text);
    };
    this.child.stdout?.on('data', (text) => {
      this.stdout += String(text);
    });
    this.child.stderr?.on('data', append);
    this.child.on('error', append);
    // The exit itself is reported, with the log.
    this.child.stdin?.on('error', () => {});
    this.exited = new Promise((resolve) => {
      this.child.once('close', () => {
        this.isRunning = false;
        resolve();
      });
    });
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  get replies(): string[] {
    return [...this.stdout.matchAll(REPLY)].map(([, reply = '']) => reply);
  }

  sendLine(line: string): void {
    this.child.stdin?.write(`${line}\n`);
  }

  /** Sends SIGKILL, so the process cannot close its sessions. */
  kill(): Promise<void> {
    this.mayExit = true;
    this.child.kill('SIGKILL');
    return this.exited;
  }
}
