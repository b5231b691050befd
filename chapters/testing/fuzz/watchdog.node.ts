/**
 * Fuzzes in a thread of its own, so that somebody can tell when it hangs or takes all the memory, and on which input.
 */
import { Buffer } from 'node:buffer';
import { Worker } from 'node:worker_threads';
import type { FuzzReport } from '#testing/fuzz/fuzz.node.js';

export interface WatchdogOptions {
  readonly target: string;
  readonly seed: number;
  readonly inputs: number;
  /** Plays this one input only, as `formatInput` writes it. */
  readonly input: string | null;
  /** How long one input may take before it counts as a hang; 20 s by default. */
  readonly hangTimeoutMs?: number;
}

export type WatchdogResult =
  | { readonly kind: 'report'; readonly report: FuzzReport }
  /** In words, with the input. */
  | { readonly kind: 'failure'; readonly message: string };

/** One input takes far below a millisecond. */
const DEFAULT_HANG_TIMEOUT_MS = 20_000;
const POLL_MS = 200;
const MAX_HEAP_MB = 512;
const MAX_RSS_BYTES = 0x6000_0000;
/** What the thread shares: how many inputs it has begun, the length of the present one, and its text. */
const COUNT_INDEX = 0;
const LENGTH_INDEX = 1;
const TEXT_OFFSET_BYTES = 8;
const SHARED_BYTES = 0x8_0000;

/** The side of the thread: tells which input comes next. */
export class SharedProgress {
  private readonly header: Int32Array;
  private readonly text: Buffer;

  constructor(shared: SharedArrayBuffer) {
    this.header = new Int32Array(shared, 0, 2);
    this.text = Buffer.from(shared, TEXT_OFFSET_BYTES);
  }

  startInput(text: string): void {
    this.header[LENGTH_INDEX] = this.text.write(text, 'latin1');
    this.header[COUNT_INDEX] = (this.header[COUNT_INDEX] ?? 0) + 1;
  }

  get count(): number {
    return this.header[COUNT_INDEX] ?? 0;
  }

  get input(): string {
    return this.text.toString('latin1', 0, this.header[LENGTH_INDEX]);
  }
}

/** What the thread is given, and what it says at the end. */
export interface ThreadData extends WatchdogOptions {
  readonly shared: SharedArrayBuffer;
}

/** A thread does not inherit the loader that reads TypeScript. */
const BOOTSTRAP_SCRIPT = `
  const { loader, thread } = require('node:worker_threads').workerData;
  import(loader).then(({ register }) => { register(); return import(thread); });
`;

/** @param thread the file that fuzzes when it is run as a thread with `ThreadData`, and posts a `WatchdogResult` */
export function runWithWatchdog(thread: URL, options: WatchdogOptions): Promise<WatchdogResult> {
  const shared = new SharedArrayBuffer(SHARED_BYTES);
  const progress = new SharedProgress(shared);
  const data: ThreadData = { ...options, shared };
  return new Promise((resolve) => {
    const worker = new Worker(BOOTSTRAP_SCRIPT, {
      eval: true,
      workerData: { ...data, thread: thread.href, loader: import.meta.resolve('tsx/esm/api') },
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB },
    });
    const { hangTimeoutMs = DEFAULT_HANG_TIMEOUT_MS } = options;
    let lastCount = 0;
    // Looks without progress, not time: a machine that was put to sleep is no hang.
    let idlePolls = 0;
    const end = (result: WatchdogResult): void => {
      clearInterval(watchdog);
      void worker.terminate();
      resolve(result);
    };
    const fail = (reason: string): void => {
      end({
        kind: 'failure',
        message: `${options.target}: ${reason} with input ${progress.count}:\n${progress.input}`,
      });
    };
    const watchdog = setInterval(() => {
      if (process.memoryUsage.rss() > MAX_RSS_BYTES) fail('it takes more than 1.5 GB of memory');
      if (progress.count !== lastCount) {
        lastCount = progress.count;
        idlePolls = 0;
      } else if (++idlePolls * POLL_MS > hangTimeoutMs) {
        fail(`it has been busy for ${hangTimeoutMs / 1000} s`);
      }
    }, POLL_MS);
    worker.once('message', (result: WatchdogResult) => end(result));
    worker.once('error', (error) => fail(`the thread has ended (${error.stack ?? error.message})`));
    worker.once('exit', (code) => fail(`the thread has ended with ${code}`));
  });
}
