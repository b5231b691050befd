/**
 * The plan of a simulated ensemble: the servers, the clients, and the schedule of faults. A plan is generated from a
 * seed, and can be shrunk after a failed run.
 */

import { FAULT_KINDS, formatFault, type PlannedFault, randomFault } from '#simulator/cluster/election/election-plan.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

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
  /** How long the clients work. All faults start within this time. */
  readonly durationMs: number;
  /** Ordered by start time. */
  readonly faults: readonly EnsembleFault[];
}

export type EnsembleFault = PlannedFault | DataFault;

/** Faults that involve disks or clients, which election plans do not have. */
export type DataFault = { readonly atMs: number; readonly forMs: number } & (
  | { readonly kind: 'power loss' } // Affects all servers at once.
  | { readonly kind: 'fsync error' | 'full disk' | 'slow disk'; readonly server: number }
  /** The disk completes nothing. A server that waits for it on its event loop freezes. */
  | { readonly kind: 'stalled disk'; readonly server: number }
  /**
   * Restarts a server with an empty disk. The wipe waits until all servers have converged, because a quorum that
   * includes a wiped server could otherwise lose committed writes.
   */
  | { readonly kind: 'wiped disk'; readonly server: number }
  /** Restarts a server and crashes it again after `afterSteps` disk operations. */
  | { readonly kind: 'interrupted start'; readonly server: number; readonly afterSteps: number }
  /** All clients lose their connections. */
  | { readonly kind: 'lost connections' }
);

export type FaultKind = EnsembleFault['kind'];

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

const RUN_DURATION_MS = 20_000;
/** The first election has ended by this time. */
const FIRST_ELECTION_MS = 1000;
const MAX_FAULT_MS = 7000;
/** Longer than `syncLimit`, so that some stalls make their server leave the ensemble. */
const MAX_STALL_MS = 14_000;
const MAX_FAULTS = 10;
const MAX_STEPS = 40;

const DATA_FAULTS: readonly FaultKind[] = [
  'power loss',
  'interrupted start',
  'fsync error',
  'full disk',
  'slow disk',
  'wiped disk',
  'lost connections',
] satisfies DataFault['kind'][];

export function createEnsemblePlan(seed: number, options: EnsemblePlanOptions = {}): EnsemblePlan {
  const random = new SeededRandom(seed).fork('plan');
  const pick = <T>(from: readonly T[]): T => from[random.integer(from.length)] as T;
  const { observerSource = 'leader' } = options;
  const participants = options.participants ?? pick([3, 3, 5]);
  const observers = options.observers ?? pick([0, 0, 1]);
  const ids = Array.from({ length: participants + observers }, (_, index) => index + 1);
  const generated = Array.from({ length: 1 + random.integer(MAX_FAULTS) }, () => {
    const kind = pick(options.faults ?? pick([DATA_FAULTS, FAULT_KINDS]));
    const fault = isElectionFault(kind) ? randomFault(random, ids, [kind]) : randomDataFault(random, ids, kind);
    return { ...fault, atMs: fault.atMs % RUN_DURATION_MS, forMs: fault.forMs % MAX_FAULT_MS };
  });
  if (options.faults === undefined) generated.push(...randomStalls(new SeededRandom(seed).fork('stalls'), ids));
  return {
    seed,
    participants,
    observers,
    clients: options.clients ?? 1 + random.integer(3),
    network: pick(['ideal', 'normal', 'normal', 'faulty']),
    disks: pick(['fast', 'slow']),
    files: pick(['few', 'many']),
    reconfig: options.reconfig ?? false,
    durationMs: RUN_DURATION_MS,
    faults: options.script ?? generated.sort((one, other) => one.atMs - other.atMs),
    observerSource: observerSource === 'either' ? pick(['leader', 'followers']) : observerSource,
  };
}

const isElectionFault = (kind: FaultKind): kind is PlannedFault['kind'] =>
  (FAULT_KINDS as readonly FaultKind[]).includes(kind);

function randomDataFault(random: SeededRandom, ids: readonly number[], kind: DataFault['kind']): DataFault {
  const timing = { atMs: random.integer(RUN_DURATION_MS), forMs: random.integer(MAX_FAULT_MS) };
  const server = ids[random.integer(ids.length)] as number;
  if (kind === 'power loss' || kind === 'lost connections') return { ...timing, kind };
  if (kind === 'interrupted start') return { ...timing, kind, server, afterSteps: random.integer(MAX_STEPS) };
  return { ...timing, kind, server };
}

/** One plan in three has a stalled disk. Its own random stream keeps the seed's other faults independent of it. */
function randomStalls(random: SeededRandom, ids: readonly number[]): DataFault[] {
  if (random.integer(3) > 0) return [];
  return [{ ...randomDataFault(random, ids, 'stalled disk'), forMs: random.integer(MAX_STALL_MS) }];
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
    if (durationMs > 0) yield { ...plan, durationMs, faults: faults.filter(({ atMs }) => atMs < durationMs) };
  }
  if (plan.observerSource === 'followers') yield { ...plan, observerSource: 'leader' };
  if (plan.observers > 0) yield { ...plan, ...faultsUpToServer(plan, plan.participants), observers: 0 };
  if (plan.participants > 3) yield { ...plan, ...faultsUpToServer(plan, 3), participants: 3, observers: 0 };
  if (plan.clients > 1) yield { ...plan, clients: plan.clients - 1 };
  if (plan.network !== 'ideal') yield { ...plan, network: 'ideal' };
  if (plan.disks !== 'fast') yield { ...plan, disks: 'fast' };
  if (plan.files !== 'few') yield { ...plan, files: 'few' };
  if (plan.reconfig) yield { ...plan, reconfig: false };
}

/** The faults that involve only servers 1 to `maxId`. */
function faultsUpToServer({ faults }: EnsemblePlan, maxId: number): Pick<EnsemblePlan, 'faults'> {
  const idsOf = (fault: EnsembleFault): number[] =>
    Object.entries(fault).flatMap(([name, value]) =>
      ['server', 'from', 'to', 'one', 'other', 'side'].includes(name) ? (value as number | number[]) : [],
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
    ...(reconfig ? ['continuous reconfiguration'] : []),
  ];
  const lines = faults.map((fault) => `${String(fault.atMs).padStart(8)} ms: ${formatEnsembleFault(fault)}\n`);
  return `seed ${seed}: ${settings.join(', ')}\n${lines.join('')}`;
}

function formatEnsembleFault(fault: EnsembleFault): string {
  const duration = `for ${fault.forMs} ms`;
  switch (fault.kind) {
    case 'power loss':
      return `all servers lose power ${duration}`;
    case 'fsync error':
      return `the next fsync on server ${fault.server} fails, and its disk is repaired after ${fault.forMs} ms`;
    case 'full disk':
      return `the disk of server ${fault.server} is nearly full ${duration}`;
    case 'slow disk':
      return `the disk of server ${fault.server} is slow ${duration}`;
    case 'stalled disk':
      return `the disk of server ${fault.server} stalls ${duration}`;
    case 'wiped disk':
      return `server ${fault.server} restarts with an empty disk, once all servers have converged`;
    case 'interrupted start':
      return `server ${fault.server} reboots, crashes after ${fault.afterSteps} disk operations, and restarts at ${fault.atMs + fault.forMs} ms`;
    case 'lost connections':
      return 'all client connections break';
    default:
      return formatFault(fault);
  }
}
