/** Waits for a condition of real processes by polling. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

type Condition = () => boolean | Promise<boolean>;

export interface PollOptions {
  /** Default: `HANG_TIMEOUT_MS`. */
  readonly timeoutMs?: number;
  readonly intervalMs?: number;
}

/**
 * Polls until the condition holds.
 * @param describeState describes the current state, for the error message
 * @throws {Error} (as a rejection) on timeout, or if the condition throws
 */
export async function eventually(
  description: string,
  condition: Condition,
  describeState: () => unknown = () => '',
  options: PollOptions = {},
): Promise<void> {
  if (await pollUntil(condition, options)) return;
  const { timeoutMs = HANG_TIMEOUT_MS } = options;
  throw new Error(`timeout after ${timeoutMs} ms waiting until ${description}: ${describeState()}`);
}

/** @returns false if an attempt that started after the timeout failed too, so a pause of this process is not a timeout */
export async function pollUntil(
  condition: Condition,
  { timeoutMs = HANG_TIMEOUT_MS, intervalMs = 50 }: PollOptions = {},
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const isLastAttempt = performance.now() > deadlineMs;
    if (await condition()) return true;
    if (isLastAttempt) return false;
    await sleep(intervalMs);
  }
}
