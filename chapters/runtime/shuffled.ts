/** Shuffles a list with the World's random numbers, so that a simulation can repeat the order. */
import type { Random } from '#00-introduction/world.js';

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const remaining = [...items];
  return items.flatMap(() => remaining.splice(random.integer(remaining.length), 1));
}
