/**
 * The plan of a run in which clients use one recipe. Its faults are those that recipes fall for: a follower that lags, a
 * reply that is lost, a request that is late, and a session that ends at an unknown time.
 */
import { MAX_FAULT_MS, randomEnsembleFault, skewedMs } from '#simulator/cluster/ensemble/ensemble-fault.js';
import {
  createEnsemblePlan,
  type EnsembleFault,
  type EnsemblePlan,
  type FaultKind,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { Trigger } from '#simulator/cluster/ensemble/protocol-events.js';
import { RECIPE_NAMES, type RecipeName } from '#simulator/recipes/models/recipe-models.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

export interface RecipePlan extends EnsemblePlan {
  readonly recipe: RecipeName;
  readonly sessionTimeoutMs: number;
  /** Without renewal, a process whose session ends is replaced by a new one. */
  readonly renewSession: boolean;
  /** Whether the `addWatch` with which a client starts to wait triggers faults too, and not only its writes. */
  readonly strikesWaiters: boolean;
}

const KINDS: readonly FaultKind[] = [
  'lost connections',
  'stalled client connection',
  'client partition',
  'partition until an expiry',
  'slow client',
  'client crash',
  'silent client crash',
  'crash the leader',
  'isolate',
  'stalled connections',
  'stalled disk',
  'power loss',
];
const SERVERS = [1, 2, 3];
const DURATION_MS = 12_000;
const MAX_FAULTS = 8;
const MAX_LAG_MS = 120;
const SESSION_TIMEOUTS_MS = [1000, 1000, 4000];
const MAX_RENEWAL_MS = 500;

/** @param recipe by default, consecutive seeds use all recipes in turn */
export function createRecipePlan(
  seed: number,
  recipe = RECIPE_NAMES.at(seed % RECIPE_NAMES.length) as RecipeName,
): RecipePlan {
  const random = new SeededRandom(seed).fork('recipe');
  const clients = random.pick([2, 3, 3]);
  const sessionTimeoutMs = random.pick(SESSION_TIMEOUTS_MS);
  const kinds = [random.pick(KINDS), random.pick(KINDS), random.pick(KINDS)];
  const faults = Array.from({ length: 1 + random.integer(MAX_FAULTS) }, (): EnsembleFault[] => {
    const atMs = random.integer(DURATION_MS);
    const trigger = { event: 'a client sends a request', every: 1 + random.integer(9), times: 1, delayMs: 0 } as const;
    if (random.withProbability(1 / 3)) return requestBehindRenewal(random, atMs, trigger, sessionTimeoutMs);
    const fault = randomEnsembleFault(random, random.pick(kinds), SERVERS, clients);
    const timing = { atMs, forMs: skewedMs(random, MAX_FAULT_MS) };
    const delayMs = random.pick([0, skewedMs(random, 10)]);
    return [{ ...fault, ...timing, trigger: { ...trigger, times: random.pick([1, 1, 5]), delayMs } }];
  }).flat();
  if (random.withProbability(2 / 3)) {
    const latencyMs = 1 + random.integer(MAX_LAG_MS);
    faults.push({ kind: 'slow server', server: random.pick(SERVERS), latencyMs, atMs: 0, forMs: DURATION_MS });
  }
  const script = faults.sort((one, other) => one.atMs - other.atMs);
  return {
    ...createEnsemblePlan(seed, { participants: SERVERS.length, observers: 0, clients, script }),
    disks: 'fast',
    features: random.withProbability(1 / 3) ? ['throttled requests'] : [],
    durationMs: DURATION_MS,
    recipe,
    sessionTimeoutMs,
    renewSession: random.withProbability(3 / 4),
    strikesWaiters: random.withProbability(1 / 3),
  };
}

/** Holds a request back until its client has given up the session, and may have repeated it in the next one. */
function requestBehindRenewal(
  random: SeededRandom,
  atMs: number,
  trigger: Trigger,
  sessionTimeoutMs: number,
): EnsembleFault[] {
  const forMs = Math.ceil((sessionTimeoutMs * 4) / 3);
  const stall = { stallMs: forMs + random.integer(MAX_RENEWAL_MS), endsWhenOvertaken: false };
  return [
    { kind: 'stalled client connection', client: 1, atMs, forMs, trigger, ...stall },
    { kind: 'client partition', client: 1, atMs, forMs, trigger },
  ];
}
