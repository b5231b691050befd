/**
 * Swarm testing (Groce and others, 2012): each seed turns on its own subset of the features, the kinds of fault and the
 * triggers. A run with everything turned on is a poor test, because one fault keeps the ensemble from reaching the state
 * that another would break.
 */
import { shuffled } from '#runtime/shuffled.js';
import { FAULT_KINDS } from '#simulator/cluster/election/election-plan.js';
import {
  aimAt,
  MAX_FAULT_MS,
  MAX_STALL_MS,
  randomEnsembleFault,
  skewedMs,
} from '#simulator/cluster/ensemble/ensemble-fault.js';
import {
  createEnsemblePlan,
  type EnsembleFault,
  type EnsemblePlan,
  type FaultKind,
  FEATURES,
  type Feature,
  INDEPENDENT_FEATURES,
} from '#simulator/cluster/ensemble/ensemble-plan.js';
import { serverCountOf } from '#simulator/cluster/ensemble/ensemble-setup.js';
import { PROTOCOL_EVENTS, type ProtocolEvent, type Trigger } from '#simulator/cluster/ensemble/protocol-events.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** A seed picks some of these groups, and then some kinds from each. */
const FAULT_GROUPS: readonly (readonly FaultKind[])[] = [
  FAULT_KINDS,
  ['crash', 'crash the leader', 'silent crash', 'power loss', 'interrupted start'],
  ['stalled connections', 'half-open connections', 'isolate the leader', 'deserted leader', 'one-way partition'],
  ['wrong leader', 'freeze'],
  ['kill', 'kill at a disk step', 'crash at a disk step', 'rotten byte', 'clock jump'],
  ['stalled disk', 'other disks stalled', 'slow disk', 'wiped disk'],
  ['fsync error', 'write error', 'directory fsync error', 'metadata error', 'full disk'],
  [
    'client crash',
    'silent client crash',
    'stalled client connection',
    'client partition',
    'partition until an expiry',
    'slow client',
    'lost connections',
  ],
];

/** What makes no sense for a standalone server. */
const ENSEMBLE_FAULTS: readonly FaultKind[] = [
  ...FAULT_KINDS.filter((kind) => !['crash', 'freeze', 'reset', 'clock jump'].includes(kind)),
  'deserted leader',
  'wrong leader',
  'other disks stalled',
  'wiped disk',
];
const ENSEMBLE_FEATURES: readonly Feature[] = [
  'weights',
  'read-only mode',
  'local sessions',
  'zxid rollover',
  'slow reads',
  'throttled learners',
];
const RECONFIG_FEATURES: readonly Feature[] = [
  'new servers',
  'changing ports',
  'a single voter allowed',
  'writes behind reconfigs',
];
const COMMON_FEATURES: readonly Feature[] = [
  'short sessions',
  'closing sessions',
  'long distances',
  'two disks',
  'slow directories',
  'every kind of node',
  'slow reads',
  'a lost disk',
];

/** The faults that can recur throughout a run, because a machine is back to work soon after each. */
const RECURRING_KINDS: readonly FaultKind[] = [
  'lost connections',
  'partition until an expiry',
  'crash',
  'kill at a disk step',
  'half-open connections',
  'silent client crash',
];

const MAX_DURATIONS_MS: Partial<Record<FaultKind, number>> = {
  'stalled disk': MAX_STALL_MS,
  'partition until an expiry': 20,
};
const DURATION_MS = 12_000;
const HEAVY_DURATION_MS = 6000;
/** Faults come in bursts, because most bugs need a second one while the ensemble recovers from the first. */
const MAX_BURSTS = 6;
const MAX_BURST_FAULTS = 5;
const MAX_BURST_GAP_MS = 1000;
const MAX_RECURRENCES = 60;
/** The next process resumes the session at once, while the requests of the last one may still be waiting. */
const RECONNECTS: EnsembleFault = {
  kind: 'client crash',
  client: 1,
  atMs: 0,
  forMs: 0,
  trigger: { event: 'a client sends a request', every: 7, times: MAX_RECURRENCES, delayMs: 5 },
};
const RECONFIG_PROPOSALS = PROTOCOL_EVENTS.filter((event) => event.includes('proposes a reconfig'));

/** @param reconfig whether a client continuously reconfigures the ensemble. Default: for two ensembles in five */
export function createSwarmPlan(seed: number, reconfig?: boolean): EnsemblePlan {
  const random = new SeededRandom(seed).fork('swarm');
  const isReconfigured = random.withProbability(2 / 5);
  const ensemble = {
    participants: random.pick([2, 3, 3, 3, 3, 4, 5, 5]),
    observers: random.pick([0, 0, 0, 1, 2, 3]),
    observerSource: 'either',
    reconfig: reconfig ?? isReconfigured,
  } as const;
  const isStandalone = random.withProbability(1 / 3) && !reconfig;
  const plan = createEnsemblePlan(seed, isStandalone ? { participants: 1, observers: 0 } : ensemble);
  const features: Feature[] = FEATURES.filter((feature) => random.withProbability(probabilityOf(feature, plan)));
  features.push(...INDEPENDENT_FEATURES.filter((each) => random.fork(each).withProbability(probabilityOf(each, plan))));
  const durationMs = features.includes('heavy load') ? HEAVY_DURATION_MS : DURATION_MS;
  const withFeatures = { ...plan, features, durationMs };
  return { ...withFeatures, faults: randomFaults(random, withFeatures) };
}

function probabilityOf(feature: Feature, { participants, reconfig }: EnsemblePlan): number {
  if (feature === 'standalone') return participants === 1 ? 1 : 0;
  if (feature === 'an oracle') return participants === 2 ? 2 / 3 : 0;
  if (feature === 'a lost disk' && (reconfig || participants === 1)) return 0;
  if (RECONFIG_FEATURES.includes(feature)) return reconfig ? 1 / 2 : 0;
  if (participants === 1) return ENSEMBLE_FEATURES.includes(feature) ? 0 : 1 / 3;
  return COMMON_FEATURES.includes(feature) ? 1 / 3 : 1 / 6;
}

function randomFaults(random: SeededRandom, plan: EnsemblePlan): EnsembleFault[] {
  const { durationMs } = plan;
  const ids = Array.from({ length: serverCountOf(plan) }, (_, index) => index + 1);
  const isStandalone = plan.features.includes('standalone');
  const groups = FAULT_GROUPS.map((group) => group.filter((kind) => !isStandalone || !ENSEMBLE_FAULTS.includes(kind)));
  const kinds = subsetOf(random, groups, 2 / 5).flatMap((group) => subsetOf(random, group, 2 / group.length));
  const possibleEvents = PROTOCOL_EVENTS.filter((event) => canOccur(event, plan));
  const clientEvents = possibleEvents.filter((event) => event.startsWith('a client'));
  const events = subsetOf(random, possibleEvents, 1 / 4);
  const triggerProbability = random.pick([0, 1 / 3, 2 / 3]);
  const draw = (kind: FaultKind, atMs: number): EnsembleFault => {
    const forMs = skewedMs(random, MAX_DURATIONS_MS[kind] ?? MAX_FAULT_MS);
    return { ...randomEnsembleFault(random, kind, ids, plan.clients), atMs, forMs };
  };
  const faults: EnsembleFault[] = [];
  for (let bursts = 1 + random.integer(MAX_BURSTS); bursts > 0; bursts--) {
    const victims = { server: random.pick(ids), client: 1 + random.integer(plan.clients) };
    let atMs = Math.max(0, random.integer(durationMs) - MAX_BURST_GAP_MS);
    for (let count = 1 + random.integer(MAX_BURST_FAULTS); count > 0; count--) {
      const drawn = draw(random.pick(kinds), Math.min(atMs, durationMs - 1));
      const fault = random.withProbability(2 / 3) ? aimAt(drawn, victims) : drawn;
      const event = random.pick('client' in fault ? clientEvents : events);
      faults.push(
        random.withProbability(triggerProbability) ? { ...fault, trigger: randomTrigger(random, event) } : fault,
      );
      atMs += skewedMs(random, MAX_BURST_GAP_MS);
    }
  }
  // Some bugs need the same step to be interrupted several times in a row, and a later fault would repair the damage.
  if (random.withProbability(1 / 2)) {
    const fault = draw(random.pick(RECURRING_KINDS), 0);
    const trigger = recurringTrigger(random, random.pick('client' in fault ? clientEvents : events));
    if (random.withProbability(1 / 3)) faults.length = 0;
    faults.push({ ...fault, trigger });
  }
  for (let count = isStandalone ? 0 : random.pick([0, 0, 1, 1, 2]); count > 0; count--) {
    const event = random.pick(plan.reconfig && random.withProbability(2 / 3) ? RECONFIG_PROPOSALS : events);
    const trigger = { ...randomTrigger(random, event), every: 1, times: 1 };
    faults.push({
      ...draw(random.pick(['permanent crash', 'gradual failure']), skewedMs(random, durationMs)),
      trigger,
    });
  }
  if (plan.features.includes('throttled learners')) faults.push(RECONNECTS);
  if (plan.features.includes('a lost disk')) faults.push(...lostDiskFaults(random, plan));
  // A new server is started while the ensemble is already running.
  for (const server of ids.slice(plan.participants + plan.observers))
    faults.push({ kind: 'crash', server, atMs: 0, forMs: random.integer(durationMs / 2) });
  return faults.map(withRequestInFlight).sort((one, other) => one.atMs - other.atMs);
}

/** A minority misses some writes, and returns just as one of the others loses its disk and the rest fail. */
function lostDiskFaults(random: SeededRandom, { participants, durationMs }: EnsemblePlan): EnsembleFault[] {
  const voters = Array.from({ length: participants }, (_, index) => index + 1);
  const [wiped = 1, ...others] = shuffled(voters, random);
  const lagMs = random.integer(durationMs / 3);
  const atMs = durationMs / 2 + random.integer(durationMs / 3);
  const crashes = others.map((server, index): EnsembleFault => {
    const timing =
      index < others.length >> 1
        ? { atMs: atMs - lagMs, forMs: lagMs }
        : { atMs, forMs: skewedMs(random, MAX_FAULT_MS) };
    return { kind: 'crash', server, ...timing };
  });
  return [...crashes, { kind: 'wiped disk', server: wiped, atMs, forMs: 0 }];
}

/** Such a partition is pointless unless it holds a request back. */
function withRequestInFlight(fault: EnsembleFault): EnsembleFault {
  if (fault.kind !== 'partition until an expiry') return fault;
  return {
    ...fault,
    trigger: { event: 'a client sends a request', every: fault.trigger?.every ?? 1, times: 1, delayMs: 0 },
  };
}

function canOccur(event: ProtocolEvent, { reconfig, features }: EnsemblePlan): boolean {
  if (event === 'a client closes its session') return features.includes('closing sessions');
  if (features.includes('standalone') && /Epoch|learner/.test(event)) return false;
  return reconfig || !event.includes('config');
}

const randomTrigger = (random: SeededRandom, event: ProtocolEvent): Trigger => ({
  event,
  every: random.pick([1, 1, 1, 2, 3, 7]),
  times: random.pick([1, 2, 3, 12]),
  delayMs: random.pick([0, 0, skewedMs(random, 10), skewedMs(random, 300)]),
});

const recurringTrigger = (random: SeededRandom, event: ProtocolEvent): Trigger => ({
  event,
  every: event === 'a client sends a request' ? 2 + random.integer(20) : random.pick([1, 1, 1, 3]),
  times: 2 + random.integer(MAX_RECURRENCES),
  delayMs: random.pick([0, 0, 0, skewedMs(random, 300)]),
  hasOneVictim: random.withProbability(2 / 3),
});

/** Never empty. */
function subsetOf<T>(random: SeededRandom, items: readonly T[], probability: number): T[] {
  const subset = items.filter(() => random.withProbability(probability));
  return subset.length > 0 ? subset : [random.pick(items)];
}
