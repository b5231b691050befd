/** The error type for failed fault-test checks, and helpers that wait with a deadline. */
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 50;

export class Violation extends Error {
  override readonly name = 'Violation';
  /** The name of the check that failed. */
  readonly check: string;

  constructor(check: string, details: string) {
    super(`${check}: ${details}`);
    this.check = check;
  }
}

/**
 * Polls until `findProblem` returns null.
 * @param findProblem describes what is still wrong
 * @throws {Violation} (as a rejection) an attempt that started after the limit still found a problem
 */
export async function waitUntilResolved(
  check: string,
  limitMs: number,
  findProblem: () => Promise<string | null> | string | null,
): Promise<void> {
  const deadlineMs = performance.now() + limitMs;
  for (;;) {
    const isLastAttempt = performance.now() > deadlineMs;
    const problem = await findProblem();
    if (problem === null) return;
    if (isLastAttempt) throw new Violation(check, `after ${limitMs / 1000} s, ${problem}`);
    await sleep(POLL_MS);
  }
}

/**
 * Reports a hang instead of waiting forever.
 * @throws {Violation} (as a rejection) `work` has not settled within the limit
 */
export function withDeadline<T>(check: string, limitMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Violation(check, `still waiting after ${limitMs / 1000} s`)), limitMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
