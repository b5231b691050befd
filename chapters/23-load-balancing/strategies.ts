/**
 * Which of those that can be asked is asked. Each caller decides for itself, by what it knows itself.
 */
import type { Random } from '#00-introduction/world.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { HashRing } from '#23-load-balancing/hash-ring.js';
import type { ServiceInstance } from '#23-load-balancing/service-instance.js';

/** A member of the list that can be asked. */
export interface Candidate {
  readonly instance: ServiceInstance;
  /** So many calls of this program it has not answered yet. */
  readonly underWay: number;
}

/**
 * Chooses one.
 * @param candidates at least one
 * @param key what the call is about, if the caller has said it
 */
export type Strategy = <C extends Candidate>(candidates: readonly C[], key: string | undefined) => C;

/** Each of them makes a strategy for one list. */
export const strategies = {
  random: (random) => (candidates) => pickRandom(candidates, random),

  roundRobin: (random) => {
    // Not all programs should begin with the same one.
    let nextIndex = random.integer(2 ** 16);
    return (candidates) => candidateAt(candidates, nextIndex++ % candidates.length);
  },

  leastLoaded: (random) => (candidates) => {
    const minLoad = Math.min(...candidates.map(({ underWay }) => underWay));
    return pickRandom(
      candidates.filter(({ underWay }) => underWay === minLoad),
      random,
    );
  },

  /** The better one of two. */
  twoChoices: (random) => (candidates) => {
    const first = random.integer(candidates.length);
    if (candidates.length === 1) return candidateAt(candidates, 0);
    const second = (first + 1 + random.integer(candidates.length - 1)) % candidates.length;
    const [firstChoice, secondChoice] = [candidateAt(candidates, first), candidateAt(candidates, second)];
    return secondChoice.underWay < firstChoice.underWay ? secondChoice : firstChoice;
  },

  /** The same one for the same key, as long as it is there. */
  consistentHash: () => {
    let ring = new HashRing([]);
    return (candidates, key) => {
      if (key === undefined) throw new InvalidArgumentError('consistentHash needs to know the key of each call');
      const byId = new Map(candidates.map((candidate) => [candidate.instance.id, candidate]));
      // Who only rests, or has left, is passed over: a new ring is much work.
      const isRingReusable = ring.size <= 2 * byId.size && candidates.every(({ instance }) => ring.has(instance.id));
      if (!isRingReusable) ring = new HashRing([...byId.keys()]);
      return byId.get(ring.find(key, (id) => byId.has(id)) ?? '') ?? candidateAt(candidates, 0);
    };
  },
} satisfies Record<string, (random: Random) => Strategy>;

export type StrategyName = keyof typeof strategies;

const pickRandom = <C>(candidates: readonly C[], random: Random): C =>
  candidateAt(candidates, random.integer(candidates.length));

function candidateAt<C>(candidates: readonly C[], index: number): C {
  const candidate = candidates[index];
  if (candidate === undefined) throw new RangeError('a strategy needs somebody to choose from');
  return candidate;
}
