/** The error type for failed fault-test checks, and helpers that wait with a deadline. */
import { pollUntil } from '#tests/harness/eventually.node.js';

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
  let problem: string | null = null;
  const isResolved = async (): Promise<boolean> => {
    problem = await findProblem();
    return problem === null;
  };
  if (!(await pollUntil(isResolved, { timeoutMs: limitMs })))
    throw new Violation(check, `after ${limitMs / 1000} s, ${problem}`);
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
