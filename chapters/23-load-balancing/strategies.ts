/**
 * Load balancing strategies, which pick the instance for each call. Each caller decides independently, from local
 * information.
 */
import type { Random } from '#00-introduction/world.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { HashRing } from '#23-load-balancing/hash-ring.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';

/** An instance that is eligible for a call. */
export interface Candidate {
  readonly instance: ServiceInstance;
  /** The number of this balancer's calls to the instance that are in flight. */
  readonly underWay: number;
}

/**
 * Picks one of the candidates for a call.
 * @param candidates never empty
 * @param key the routing key, if the caller passed one
 */
export type Strategy = <C extends Candidate>(candidates: readonly C[], key: string | undefined) => C;

/** Factories for the built-in strategies. A strategy may keep state, so each balancer creates its own. */
export const strategies = {
  random: (random) => (candidates) => pickRandom(candidates, random),

  roundRobin: (random) => {
    // Start at a random index, so that callers do not all begin with the same instance.
    let nextIndex = random.integer(2 ** 16);
    return (candidates) => candidateAt(candidates, nextIndex++ % candidates.length);
  },

  leastLoaded: (random) => (candidates) => {
    const minLoad = candidates.reduce((min, { underWay }) => Math.min(min, underWay), Infinity);
    return pickRandom(
      candidates.filter(({ underWay }) => underWay === minLoad),
      random,
    );
  },

  /** The power of two choices: the less loaded of two random candidates. */
  twoChoices: (random) => (candidates) => {
    const first = random.integer(candidates.length);
    if (candidates.length === 1) return candidateAt(candidates, 0);
    const second = (first + 1 + random.integer(candidates.length - 1)) % candidates.length;
    const [firstChoice, secondChoice] = [candidateAt(candidates, first), candidateAt(candidates, second)];
    return secondChoice.underWay < firstChoice.underWay ? secondChoice : firstChoice;
  },

  /** Routes a key to the same instance for as long as that instance is available. */
  consistentHash: () => {
    let ring = new HashRing([]);
    return (candidates, key) => {
      if (key === undefined)
        throw new InvalidArgumentError('the consistentHash strategy requires the key option on every call');
      const byId = new Map(candidates.map((candidate) => [candidate.instance.id, candidate]));
      // Rebuilding the ring is expensive, so reuse it and skip members that are in cooldown or have left.
      const isRingReusable = ring.size <= 2 * byId.size && candidates.every(({ instance }) => ring.has(instance.id));
      if (!isRingReusable) ring = new HashRing([...byId.keys()]);
      return byId.get(ring.find(key, (id) => byId.has(id)) ?? '') ?? candidateAt(candidates, 0);
    };
  },

  /** Picks at random, in proportion to each instance's `payload.weight`. */
  weightedRandom: (random) => (candidates) => pickByWeight(candidates, random),

  /** Takes turns in proportion to each instance's `payload.weight`, and interleaves the turns. */
  weightedRoundRobin: () => smoothWeightedRoundRobin(),
} satisfies Record<string, (random: Random) => Strategy>;

export type StrategyName = keyof typeof strategies;

const DEFAULT_WEIGHT = 1;
/** The number of distinct values that a weighted draw can take. */
const DRAW_RESOLUTION = 2 ** 30;

/** Other processes write the payload, so a missing or invalid weight gets the default instead of failing the call. */
function weightOf({ instance }: Candidate): number {
  const weight = (instance.payload as { readonly weight?: unknown } | null | undefined)?.weight;
  return typeof weight === 'number' && weight >= 0 && weight <= Number.MAX_SAFE_INTEGER ? weight : DEFAULT_WEIGHT;
}

/** If every weight is 0, the candidates count as equal, because one of them has to take the call. */
function weightsOf(candidates: readonly Candidate[]): number[] {
  const weights = candidates.map(weightOf);
  return weights.some((weight) => weight > 0) ? weights : weights.fill(DEFAULT_WEIGHT);
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

function pickByWeight<C extends Candidate>(candidates: readonly C[], random: Random): C {
  const weights = weightsOf(candidates);
  const draw = (random.integer(DRAW_RESOLUTION) / DRAW_RESOLUTION) * sum(weights);
  let intervalEnd = 0;
  for (const [index, weight] of weights.entries()) {
    intervalEnd += weight;
    if (draw < intervalEnd) return candidateAt(candidates, index);
  }
  // Reached only if rounding puts the draw at the very end.
  return candidateAt(candidates, candidates.length - 1);
}

function smoothWeightedRoundRobin(): Strategy {
  let lineup = '';
  let credits: number[] = [];
  return (candidates) => {
    const weights = weightsOf(candidates);
    const currentLineup = candidates.map(({ instance }, index) => `${instance.id}/${weights[index]}`).join('/');
    // Credits earned under other weights could starve an instance, so start a new cycle.
    if (currentLineup !== lineup) credits = [];
    lineup = currentLineup;

    credits = weights.map((weight, index) => (credits[index] ?? 0) + weight);
    const highest = credits.reduce((max, credit) => Math.max(max, credit), -Infinity);
    const winner = credits.indexOf(highest);
    credits[winner] = highest - sum(weights);
    return candidateAt(candidates, winner);
  };
}

const pickRandom = <C>(candidates: readonly C[], random: Random): C =>
  candidateAt(candidates, random.integer(candidates.length));

function candidateAt<C>(candidates: readonly C[], index: number): C {
  const candidate = candidates[index];
  if (candidate === undefined) throw new RangeError('a strategy requires at least one candidate');
  return candidate;
}
