/**
 * Shrinks a failing sequence by removing chunks, largest first, as long as it still fails. The result is 1-minimal: no
 * single item can be removed.
 */

/**
 * @param items the complete failing sequence
 * @param stillFails whether a candidate fails in the same way
 * @param simpler returns possible replacements for an item, simplest first
 */
export async function shrink<T>(
  items: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
  simpler: (item: T) => readonly T[] = () => [],
): Promise<readonly T[]> {
  let smallest = items;
  for (;;) {
    const before = smallest;
    smallest = await removeChunks(smallest, stillFails);
    smallest = await simplify(smallest, stillFails, simpler);
    if (smallest === before) return smallest;
  }
}

async function removeChunks<T>(
  items: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
  let smallest = items;
  for (let size = Math.ceil(items.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // Work backward, because late items are rarely the cause.
    for (let end = smallest.length; end > 0; end -= size) {
      const candidate = [...smallest.slice(0, Math.max(0, end - size)), ...smallest.slice(end)];
      if (candidate.length < smallest.length && (await stillFails(candidate))) smallest = candidate;
    }
  }
  return smallest;
}

async function simplify<T>(
  items: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
  simpler: (item: T) => readonly T[],
): Promise<readonly T[]> {
  let smallest = items;
  for (let i = 0; i < smallest.length; i++) {
    for (const item of simpler(smallest[i] as T)) {
      const candidate = smallest.with(i, item);
      if (!(await stillFails(candidate))) continue;
      smallest = candidate;
      break;
    }
  }
  return smallest;
}
