/** A random permutation that a seed can repeat. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';

export function shuffled<T>(items: readonly T[], random: SeededRandom): T[] {
  const remaining = [...items];
  return items.flatMap(() => remaining.splice(random.integer(remaining.length), 1));
}
