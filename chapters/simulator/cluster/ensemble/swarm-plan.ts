/**
 * Swarm testing (Groce and others, 2012): each seed turns on its own subset of the features, the kinds of fault and the
 * triggers. A run with everything turned on is a poor test, because one fault keeps the ensemble from reaching the state
 * that another would break.
 */
import { FAULT_KINDS } from '#simulator/cluster/election/election-plan.js';
import { MAX_FAULT_MS, MAX_STALL_MS, randomEnsembleFault } from '#simulator/cluster/ensemble/ensemble-fault.js';
import {
  createEnsemblePlan,
  type EnsembleFault,
  type EnsemblePlan,
  type FaultKind,
  FEATURES,
  type Feature,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import { serverCountOf } from '#simulator/cluster/ensemble/ensemble-setup.js';
import { PROTOCOL_EVENTS, type ProtocolEvent, type Trigger } from '#simulator/cluster/ensemble/protocol-events.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** A seed picks some of these groups, and then some kinds from each. */
const FAULT_GROUPS: readonly (readonly FaultKind[])[] = [
  FAULT_KINDS,
  ['crash', 'crash the leader', 'silent crash', 'power loss', 'interrupted start', 'permanent crash'],
  ['stalled connections', 'half-open connections', 'slow link', 'isolate the leader', 'one-way partition'],
  ['stalled disk', 'slow disk', 'fsync error', 'full disk', 'wiped disk'],
  [
    'client crash',
    'silent client crash',
    'stalled client connection',
    'client partition',
    'slow client',
    'lost connections',
  ],
];

const DURATION_MS = 12_000;
const HEAVY_DURATION_MS = 6000;
const MAX_FAULTS = 24;
/** Faults come in bursts, because most bugs need a second one while the ensemble recovers from the first. */
const MAX_BURST_GAP_MS = 1500;

/** @param reconfig whether a client continuously reconfigures the ensemble. Default: for two seeds in five */
export function createSwarmPlan(seed: number, reconfig?: boolean): EnsemblePlan {
  const random = new SeededRandom(seed).fork('swarm');
  const isReconfigured = random.withProbability(2 / 5);
  const plan = createEnsemblePlan(seed, {
    participants: random.pick([2, 3, 3, 3, 3, 4, 5, 5]),
    observers: random.pick([0, 0, 0, 1, 2, 3]),
    observerSource: 'either',
    reconfig: reconfig ?? isReconfigured,
  });
  const features = FEATURES.filter((feature) => random.withProbability(probabilityOf(feature, plan)));
  const durationMs = features.includes('heavy load') ? HEAVY_DURATION_MS : DURATION_MS;
  const withFeatures = { ...plan, features, durationMs };
  return { ...withFeatures, faults: randomFaults(random, withFeatures) };
}

function probabilityOf(feature: Feature, { participants, reconfig }: EnsemblePlan): number {
  if (feature === 'an oracle') return participants === 2 && !reconfig ? 2 / 3 : 0;
  if (feature === 'new servers' || feature === 'a single voter allowed') return reconfig ? 1 / 2 : 0;
  return feature === 'short sessions' ? 1 / 3 : 1 / 6;
}

function randomFaults(random: SeededRandom, plan: EnsemblePlan): EnsembleFault[] {
  const ids = Array.from({ length: serverCountOf(plan) }, (_, index) => index + 1);
  const kinds = subsetOf(random, FAULT_GROUPS, 1 / 2).flatMap((group) => subsetOf(random, group, 2 / group.length));
  const events = subsetOf(
    random,
    PROTOCOL_EVENTS.filter((event) => plan.reconfig || !event.includes('config')),
    1 / 4,
  );
  const triggerProbability = random.pick([0, 1 / 3, 2 / 3]);
  let atMs = 0;
  const faults = Array.from({ length: 2 + random.integer(MAX_FAULTS) }, (): EnsembleFault => {
    const kind = random.pick(kinds);
    const isInBurst = random.withProbability(1 / 2);
    atMs = (isInBurst ? atMs + skewedMs(random, MAX_BURST_GAP_MS) : random.integer(plan.durationMs)) % plan.durationMs;
    const forMs = skewedMs(random, kind === 'stalled disk' ? MAX_STALL_MS : MAX_FAULT_MS);
    const fault = { ...randomEnsembleFault(random, kind, ids, plan.clients), atMs, forMs };
    return random.withProbability(triggerProbability) ? { ...fault, trigger: randomTrigger(random, events) } : fault;
  });
  // A new server is started while the ensemble is already running.
  for (const server of ids.slice(plan.participants + plan.observers))
    faults.push({ kind: 'crash', server, atMs: 0, forMs: random.integer(plan.durationMs / 2) });
  return faults.sort((one, other) => one.atMs - other.atMs);
}

const randomTrigger = (random: SeededRandom, events: readonly ProtocolEvent[]): Trigger => ({
  event: random.pick(events),
  skips: random.pick([0, 0, 1, 2]),
  times: random.pick([1, 1, 2, 3]),
  delayMs: random.pick([0, 0, 1, skewedMs(random, 300)]),
});

/** Half of these durations are uniform. In the other half, milliseconds are as likely as seconds. */
const skewedMs = (random: SeededRandom, maxMs: number): number =>
  random.integer(random.withProbability(1 / 2) ? maxMs : 1 + (maxMs >> random.integer(10)));

/** Never empty. */
function subsetOf<T>(random: SeededRandom, items: readonly T[], probability: number): T[] {
  const subset = items.filter(() => random.withProbability(probability));
  return subset.length > 0 ? subset : [random.pick(items)];
}
