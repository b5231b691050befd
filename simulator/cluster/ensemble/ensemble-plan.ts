/**
 * The plan of a simulated ensemble: the servers, the clients, and the schedule of faults. A plan is generated from a
 * seed, and can be shrunk after a failed run.
 */

import { FAULT_KINDS } from '#simulator/cluster/election/election-plan.js';
import {
  type EnsembleFault,
  type FaultKind,
  formatEnsembleFault,
  MAX_FAULT_MS,
  MAX_STALL_MS,
  RUN_DURATION_MS,
  randomEnsembleFault,
} from '#simulator/cluster/ensemble/ensemble-fault.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

export type { EnsembleFault, FaultKind };

/** What a run may turn on besides the usual configuration. `ensemble-setup.ts` says what each one does. */
export const FEATURES = [
  'an oracle',
  'weights',
  'new servers',
  'changing ports',
  'a single voter allowed',
  'writes behind reconfigs',
  'read-only mode',
  'local sessions',
  'short sessions',
  'zxid rollover',
  'heavy load',
  'long distances',
  'closing sessions',
  'large snapshots',
  'standalone',
  'two disks',
  'slow directories',
  'skewed clocks',
  'every kind of node',
  'large values',
  'unlisted closes',
  'throttled requests',
  'lasting watches',
  'backups',
  'restores',
  'purges',
  'compressed snapshots',
  'delayed flushes',
  'small thresholds',
] as const;

/** Each of these is drawn from its own random stream, so adding one leaves the other choices of a seed as they are. */
export const INDEPENDENT_FEATURES = ['slow reads', 'throttled learners', 'a lost disk'] as const;

export type Feature = (typeof FEATURES | typeof INDEPENDENT_FEATURES)[number];

export interface EnsemblePlan {
  readonly seed: number;
  /** The number of voters. Observers get the ids after theirs. */
  readonly participants: number;
  readonly observers: number;
  /** Where the observers get their transactions from. */
  readonly observerSource: 'leader' | 'followers';
  readonly clients: number;
  readonly network: 'ideal' | 'normal' | 'faulty';
  /** Slow disks keep many writes in flight. */
  readonly disks: 'fast' | 'slow';
  /** With `many`, the servers take snapshots and roll their logs frequently. */
  readonly files: 'few' | 'many';
  /** Whether a client continuously reconfigures the ensemble. */
  readonly reconfig: boolean;
  /** The changes that it requests instead of random ones. */
  readonly reconfigs?: readonly { readonly atMs: number; readonly joining?: string[]; readonly leaving?: string[] }[];
  /** For the sweep: no calm period follows. Each client hardly pauses, and has one server unless there are observer masters. */
  readonly isShort?: boolean;
  readonly features: readonly Feature[];
  /** How long the clients work. All faults start within this time. */
  readonly durationMs: number;
  /** Ordered by start time. */
  readonly faults: readonly EnsembleFault[];
}

export interface EnsemblePlanOptions {
  /** Default: 3 or 5, at random. */
  readonly participants?: number;
  /** Default: 0 or 1, at random. */
  readonly observers?: number;
  /** Default: the leader. */
  readonly observerSource?: EnsemblePlan['observerSource'] | 'either';
  /** Default: 1 to 3, at random. */
  readonly clients?: number;
  /** Default: false. */
  readonly reconfig?: boolean;
  /** The kinds of fault to draw from. Default: all. */
  readonly faults?: readonly FaultKind[];
  /** An exact schedule of faults. The rest of the plan is still random. */
  readonly script?: readonly EnsembleFault[];
}

/** The first election has ended by this time. */
const FIRST_ELECTION_MS = 1000;
const MAX_FAULTS = 10;

const DATA_FAULTS: readonly FaultKind[] = [
  'power loss',
  'interrupted start',
  'fsync error',
  'full disk',
  'slow disk',
  'wiped disk',
  'lost connections',
];

/**
 * A plan with the given options, no features, and by default only crashes, partitions and disk faults. The labs are
 * graded with these plans, so a seed must keep its meaning. `createSwarmPlan` chooses among all options and faults.
 */
export function createEnsemblePlan(seed: number, options: EnsemblePlanOptions = {}): EnsemblePlan {
  const random = new SeededRandom(seed).fork('plan');
  const { observerSource = 'leader' } = options;
  const participants = options.participants ?? random.pick([3, 3, 5]);
  const observers = options.observers ?? random.pick([0, 0, 1]);
  const ids = Array.from({ length: participants + observers }, (_, index) => index + 1);
  const generated = Array.from({ length: 1 + random.integer(MAX_FAULTS) }, () => {
    const kind = random.pick(options.faults ?? random.pick([DATA_FAULTS, FAULT_KINDS]));
    const fault = randomEnsembleFault(random, kind, ids);
    return { ...fault, atMs: fault.atMs % RUN_DURATION_MS, forMs: fault.forMs % MAX_FAULT_MS };
  });
  if (options.faults === undefined) generated.push(...randomStalls(new SeededRandom(seed).fork('stalls'), ids));
  return {
    seed,
    participants,
    observers,
    clients: options.clients ?? 1 + random.integer(3),
    network: random.pick(['ideal', 'normal', 'normal', 'faulty']),
    disks: random.pick(['fast', 'slow']),
    files: random.pick(['few', 'many']),
    reconfig: options.reconfig ?? false,
    features: [],
    durationMs: RUN_DURATION_MS,
    faults: options.script ?? generated.sort((one, other) => one.atMs - other.atMs),
    observerSource: observerSource === 'either' ? random.pick(['leader', 'followers']) : observerSource,
  };
}

/** One plan in three has a stalled disk. Its own random stream keeps the seed's other faults independent of it. */
function randomStalls(random: SeededRandom, ids: readonly number[]): EnsembleFault[] {
  if (random.integer(3) > 0) return [];
  return [{ ...randomEnsembleFault(random, 'stalled disk', ids), forMs: random.integer(MAX_STALL_MS) }];
}

/** Slightly smaller plans, largest reductions first. */
export function* shrinkCandidates(plan: EnsemblePlan): Generator<EnsemblePlan> {
  const { faults } = plan;
  for (let size = faults.length; size >= 1; size >>= 1) {
    for (let from = 0; from + size <= faults.length; from += size) {
      yield { ...plan, faults: faults.toSpliced(from, size) };
    }
  }
  if (faults.some(({ atMs }) => atMs > FIRST_ELECTION_MS)) {
    yield { ...plan, faults: faults.map((fault) => ({ ...fault, atMs: Math.ceil(fault.atMs / 2) })) };
  }
  for (const durationMs of [plan.durationMs / 2, plan.durationMs - 2000]) {
    if (durationMs >= 1) yield { ...plan, durationMs, faults: faults.filter(({ atMs }) => atMs < durationMs) };
  }
  const withoutNewServers = faultsUpToServer(plan, plan.participants + plan.observers);
  for (const index of plan.features.keys())
    yield { ...plan, ...withoutNewServers, features: plan.features.toSpliced(index, 1) };
  if (plan.observerSource === 'followers') yield { ...plan, observerSource: 'leader' };
  if (plan.observers > 0) yield { ...plan, ...faultsUpToServer(plan, plan.participants), observers: 0 };
  if (plan.participants > 3) yield { ...plan, ...faultsUpToServer(plan, 3), participants: 3, observers: 0 };
  if (plan.clients > 1) {
    const remaining = faults.filter((fault) => !('client' in fault) || fault.client < plan.clients);
    yield { ...plan, clients: plan.clients - 1, faults: remaining };
  }
  if (plan.network !== 'ideal') yield { ...plan, network: 'ideal' };
  if (plan.disks !== 'fast') yield { ...plan, disks: 'fast' };
  if (plan.files !== 'few') yield { ...plan, files: 'few' };
  if (plan.reconfig) yield { ...plan, ...withoutNewServers, reconfig: false };
}

/** The faults that involve only servers 1 to `maxId`. */
function faultsUpToServer({ faults }: EnsemblePlan, maxId: number): Pick<EnsemblePlan, 'faults'> {
  const idsOf = (fault: EnsembleFault): number[] =>
    Object.entries(fault).flatMap(([name, value]) =>
      ['server', 'rival', 'from', 'to', 'one', 'other', 'side'].includes(name) ? (value as number | number[]) : [],
    );
  return { faults: faults.filter((fault) => idsOf(fault).every((id) => id <= maxId)) };
}

/** The configuration on one line, then a line for each fault. */
export function formatPlan({
  seed,
  participants,
  observers,
  observerSource,
  clients,
  network,
  disks,
  files,
  reconfig,
  reconfigs,
  features,
  faults,
}: EnsemblePlan): string {
  const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  const source = observerSource === 'leader' ? 'the leader' : 'followers';
  const settings = [
    plural(participants, 'server') + (observers > 0 ? ` and ${plural(observers, 'observer')} fed by ${source}` : ''),
    plural(clients, 'client'),
    `${network} network`,
    `${disks} disks`,
    files === 'many' ? 'frequent snapshots' : 'rare snapshots',
    ...(reconfig ? [reconfigs ? `reconfigs ${JSON.stringify(reconfigs)}` : 'continuous reconfiguration'] : []),
    ...features,
  ];
  const lines = faults.map((fault) => `${String(fault.atMs).padStart(8)} ms: ${formatEnsembleFault(fault)}\n`);
  return `seed ${seed}: ${settings.join(', ')}\n${lines.join('')}`;
}
