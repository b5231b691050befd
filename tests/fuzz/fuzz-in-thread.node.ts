/** The worker side of `runWithWatchdog`: fuzzes one target or replays one input, and posts the result. */
import { parentPort, workerData } from 'node:worker_threads';
import { fuzz } from '#tests/fuzz/fuzz.node.js';
import type { FuzzInput, FuzzTarget } from '#tests/fuzz/fuzz-target.js';
import { formatInput, parseInput } from '#tests/fuzz/input-bytes.js';
import { SharedProgress, type ThreadData, type WatchdogResult } from '#tests/fuzz/watchdog.node.js';

type Targets = Readonly<Record<string, () => FuzzTarget | Promise<FuzzTarget>>>;

/** @param targets target factories by name */
export function fuzzInThread(targets: Targets): void {
  void run(targets, workerData as ThreadData).then((result) => parentPort?.postMessage(result));
}

async function run(
  targets: Targets,
  { target: name, seed, inputs, input, shared }: ThreadData,
): Promise<WatchdogResult> {
  const progress = new SharedProgress(shared);
  const target = await targets[name]?.();
  if (!target) return { kind: 'failure', message: `unknown target ${name}` };
  try {
    if (input !== null) {
      progress.startInput(input);
      const outcomes = new Map([[await target.run(parseInput(input)), 1]]);
      return { kind: 'report', report: { inputs: 1, addedToCorpus: 0, blocks: 0, outcomes } };
    }
    const onInput = (next: FuzzInput): void => progress.startInput(formatInput(next));
    return { kind: 'report', report: await fuzz(target, { seed, inputs, onInput }) };
  } catch (error) {
    return { kind: 'failure', message: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}
