/**
 * Counts the situations that a randomized check reaches, such as a tie in an even ensemble. A check lists the situations
 * that its contract distinguishes, and `labs:verify` fails if one is never reached, because a bug there would go unnoticed.
 */

let counts: Map<string, number> | null = null;

/** Counts one occurrence of a situation in the running check. */
export function reach(situation: string): void {
  counts?.set(situation, (counts.get(situation) ?? 0) + 1);
}

/** @returns the result of `run`, and how often it reached each of the situations */
export async function countSituations<T>(
  situations: readonly string[],
  run: () => Promise<T>,
): Promise<{ result: T; reached: Record<string, number> }> {
  const outer = counts;
  const inner = new Map<string, number>();
  counts = inner;
  try {
    const result = await run();
    return { result, reached: Object.fromEntries(situations.map((name) => [name, inner.get(name) ?? 0])) };
  } finally {
    counts = outer;
  }
}

/** Runs steps that are counted elsewhere, such as a replay. */
export async function withoutCounting<T>(run: () => T | Promise<T>): Promise<T> {
  const outer = counts;
  counts = null;
  try {
    return await run();
  } finally {
    counts = outer;
  }
}
