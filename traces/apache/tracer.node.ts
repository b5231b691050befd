/** The handle on Tracer.java, which traces any number of JVMs. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { jvmOptions } from '#tests/peers/java.node.js';
import { javaBinary } from '#tests/peers/peers.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import type { ApacheProbe } from '../tour.js';
import type { Hit } from './step-matcher.js';

const SOURCE = fileURLToPath(new URL('./Tracer.java', import.meta.url));

export class Tracer implements AsyncDisposable {
  /** Rejects when the tracer exits. */
  readonly failed: Promise<never>;
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown>;
  /** Replies arrive in the order of the commands. */
  private readonly pending: ((reply: string) => void)[] = [];

  /** @param onHit the thread stays suspended until `resume` */
  constructor(onHit: (hit: Hit) => void) {
    this.child = spawnManaged(javaBinary, ['-Xmx128m', ...jvmOptions(), SOURCE], { stdio: 'pipe' });
    let errors = '';
    this.child.stderr?.on('data', (chunk: Buffer) => {
      errors += chunk;
    });
    // `failed` reports the exit.
    this.child.stdin?.on('error', () => {});
    createInterface(this.child.stdout as Readable).on('line', (line) => {
      // The JVM itself may print a warning, and a killed one half a line.
      if (!/^\{.*[\]"]\}$/.test(line)) return;
      const report = JSON.parse(line) as Hit | { readonly reply: string };
      if ('reply' in report) this.pending.shift()?.(report.reply);
      else onHit(report);
    });
    this.closed = once(this.child, 'close');
    this.failed = this.closed.then(() => Promise.reject(new Error(`the tracer has exited:\n${errors}`)));
    this.failed.catch(() => {});
  }

  /** @returns the option that makes one JVM connect to the tracer before it runs */
  async agentOption(process: string): Promise<string> {
    const port = await this.ask('listen', process);
    return `-agentlib:jdwp=transport=dt_socket,server=n,suspend=y,address=127.0.0.1:${port}`;
  }

  /** Adds a probe to all current and future JVMs. */
  async addProbe(
    id: number,
    { at, calls = at, reads, writes }: Omit<ApacheProbe, 'thread'>,
    paths: readonly string[],
  ): Promise<void> {
    const trigger = reads ? ['reads', reads] : writes ? ['writes', writes] : ['calls', calls];
    await this.ask('probe', String(id), at, ...trigger, ...paths);
  }

  /** Suspends all threads of a JVM for good. */
  async suspend(process: string): Promise<void> {
    await this.ask('suspend', process);
  }

  resume({ id }: Hit): void {
    this.send('resume', String(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGKILL');
    await this.closed;
  }

  private ask(...fields: readonly string[]): Promise<string> {
    this.send(...fields);
    return Promise.race([new Promise<string>((resolve) => this.pending.push(resolve)), this.failed]);
  }

  private send(...fields: readonly string[]): void {
    this.child.stdin?.write(`${fields.join('\t')}\n`);
  }
}
