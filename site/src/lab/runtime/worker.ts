/**
 * The worker that runs a student's code. Its first message is the submission. It then either grades it once, or answers
 * requests for simulated runs. The page terminates it to stop code that hangs.
 */
import type { CheckSelection, RunEvent } from '../../../../labs/runner/sandbox/protocol';
import type { WorkerRequest } from '../../components/simulation/requests';
import { LabRuntime, type Submission } from './lab-runtime';

export type LabRequest =
  | ({ readonly kind: 'load' } & Submission)
  | { readonly kind: 'grade'; readonly selection: Partial<CheckSelection> }
  | WorkerRequest;

export type LabEvent = RunEvent | { readonly event: 'done' };

/** Code that loops through recorded calls would otherwise flood the page, and never look idle to its watchdog. */
const MAX_CALLS_PER_CHECK = 2000;

let runtime: LabRuntime;
let callCount = 0;

addEventListener('message', async ({ data }: MessageEvent<LabRequest>) => {
  if (data.kind === 'load') runtime = new LabRuntime(data);
  else if (data.kind === 'grade') await grade(data.selection);
  else postMessage(await runtime.simulate(data));
});

async function grade(selection: Partial<CheckSelection>): Promise<void> {
  for (const level of ['log', 'info', 'debug', 'warn', 'error', 'dir'] as const) {
    console[level] = (...values: unknown[]) => runtime.print(...values);
  }
  addEventListener('unhandledrejection', (event) => reportStrayError(event, event.reason));
  addEventListener('error', (event) => reportStrayError(event, event.error));
  await runtime.grade(emit, selection);
  // Unhandled rejections are reported in a later task.
  setTimeout(() => emit({ event: 'done' }));
}

function emit(event: LabEvent): void {
  if (event.event === 'start') callCount = 0;
  if (event.event !== 'sent' || callCount++ < MAX_CALLS_PER_CHECK) postMessage(event);
}

function reportStrayError(event: Event, error: unknown): void {
  event.preventDefault();
  emit({ event: 'stray', error: String(error).split('\n')[0] ?? '' });
}
