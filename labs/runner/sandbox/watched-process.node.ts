/**
 * The grader's handle on a process that runs or compiles the learner's file. The limits are enforced inside it, by
 * monitor.node.ts, whose reports arrive here. Wall time decides only when to give up without a verdict.
 */
import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { NotGradedError } from '../project.node.js';
import { EVENTS_FD, MONITOR_FD } from './protocol.js';

/** They are counted in ticks, so that neither a computer that sleeps nor a suspended grader causes a timeout. */
const STALL_SECONDS = 120;
const MAX_STDERR_CHARS = 20_000;
/** The grader keeps the events in memory. */
const MAX_EVENT_BYTES = 32e6;

export class WatchedProcess {
  readonly child: ChildProcess;
  /** Whether it has exceeded its CPU limit. */
  hasHung = false;
  /** The highest resident memory observed. */
  peakMb = 0;
  /** The end of Node's own error output. */
  stderrTail = '';
  private readonly closed: Promise<void>;

  constructor(entryPoint: string, args: readonly string[], options: Pick<ForkOptions, 'cwd' | 'env' | 'execArgv'>) {
    this.child = fork(entryPoint, args, { ...options, stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe', 'pipe'] });
    this.closed = new Promise((resolve, reject) => {
      this.child.once('error', reject);
      this.child.once('close', () => resolve());
    });
    this.child.stderr?.on('data', (chunk: Buffer) => {
      this.stderrTail = (this.stderrTail + chunk.toString()).slice(-MAX_STDERR_CHARS);
    });
  }

  /**
   * Resolves when the process has exited. It must start its monitor, now or after a message.
   * @param onEvent receives each line of `EVENTS_FD`
   * @throws {NotGradedError} if the system does not let the process run
   */
  async watch(onEvent: (line: string) => void = () => {}): Promise<void> {
    let silentSeconds = 0;
    const timer = setInterval(() => {
      if (++silentSeconds > STALL_SECONDS) this.kill();
    }, 1000);
    createInterface({ input: this.child.stdio[MONITOR_FD] as Readable }).on('line', (line) => {
      if (!this.child.killed) silentSeconds = 0;
      if (line === 'hang') this.hasHung = true;
      else this.peakMb = Math.max(this.peakMb, Number(line));
    });
    let eventBytes = 0;
    const events = this.child.stdio.at(EVENTS_FD) as Readable;
    createInterface({ input: events }).on('line', onEvent);
    events.on('data', ({ length }: Buffer) => {
      eventBytes += length;
      if (eventBytes > MAX_EVENT_BYTES) this.kill();
    });
    await this.closed.finally(() => clearInterval(timer));
    // Ctrl-C reaches this process too, and may end it before the grader hears of it.
    if (this.child.signalCode === 'SIGINT') throw new NotGradedError('the run was interrupted');
    if (silentSeconds <= STALL_SECONDS) return;
    throw new NotGradedError(
      `the grader's process did not run for ${STALL_SECONDS} seconds, because it was suspended or the machine is overloaded`,
    );
  }

  /** If the process has exited, the message is dropped, and `watch` tells why. */
  send(message: object | string): void {
    this.child.send(message, () => {});
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}
