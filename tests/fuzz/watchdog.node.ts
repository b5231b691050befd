/**
 * Runs the fuzzer in a worker thread, so that a hang or memory exhaustion can be detected and attributed to an input.
 */
import { Buffer } from 'node:buffer';
import { Worker } from 'node:worker_threads';
import type { FuzzReport } from '#tests/fuzz/fuzz.node.js';

export interface WatchdogOptions {
  readonly target: string;
  readonly seed: number;
  readonly inputs: number;
  /** If set, replays only this input, in the format of `formatInput`. */
  readonly input: string | null;
  /** How long one input may take before it counts as a hang; 20 s by default. */
  readonly hangTimeoutMs?: number;
}

export type WatchdogResult =
  | { readonly kind: 'report'; readonly report: FuzzReport }
  /** The message includes the input. */
  | { readonly kind: 'failure'; readonly message: string };

/** An input normally takes well under a millisecond. */
const DEFAULT_HANG_TIMEOUT_MS = 20_000;
const LOAD_TIMEOUT_MS = 60_000;
const POLL_MS = 200;
const MAX_HEAP_MB = 512;
const MAX_RSS_BYTES = 0x6000_0000;
/** The layout of the shared buffer: the number of inputs started, then the current input's length and text. */
const COUNT_INDEX = 0;
const LENGTH_INDEX = 1;
const TEXT_OFFSET_BYTES = 8;
const SHARED_BYTES = 0x8_0000;

/** Shared memory in which the worker publishes its current input. */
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

/** The `workerData` passed to the thread. */
export interface ThreadData extends WatchdogOptions {
  readonly shared: SharedArrayBuffer;
}

/** A worker thread does not inherit the TypeScript loader. */
const BOOTSTRAP_SCRIPT = `
  const { loader, thread } = require('node:worker_threads').workerData;
  import(loader).then(({ register }) => { register(); return import(thread); });
`;

/** @param thread a module that reads `ThreadData`, runs the fuzzer and posts a `WatchdogResult` */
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
    // Count polls rather than elapsed time, so that a suspended machine does not look like a hang.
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
      if (process.memoryUsage.rss() > MAX_RSS_BYTES) fail('memory use exceeded 1.5 GB');
      const timeoutMs = progress.count === 0 ? LOAD_TIMEOUT_MS : hangTimeoutMs;
      if (progress.count !== lastCount) {
        lastCount = progress.count;
        idlePolls = 0;
      } else if (++idlePolls * POLL_MS > timeoutMs) {
        fail(`no progress for ${timeoutMs / 1000} s`);
      }
    }, POLL_MS);
    worker.once('message', (result: WatchdogResult) => end(result));
    worker.once('error', (error: Error) => fail(`the worker failed (${error.stack ?? error.message})`));
    worker.once('exit', (code) => fail(`the worker exited with code ${code}`));
  });
}
