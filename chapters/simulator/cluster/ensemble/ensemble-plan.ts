/**
 * What is to happen to a simulated ensemble: how many servers and clients there are, and what goes wrong when. A plan comes
 * from a seed, and can be made smaller when a run of it has failed.
 */

import { FAULT_KINDS, type PlannedFault, randomFault } from '#simulator/cluster/election/election-plan.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

export interface EnsemblePlan {
  readonly seed: number;
  /** Servers that vote; those that don't come after them. */
  readonly participants: number;
  readonly observers: number;
  /** From whom those learn. */
  readonly observerSource: 'leader' | 'followers';
  readonly clients: number;
  readonly network: 'calm' | 'ordinary' | 'rough';
  /** A slow one has much under way at any moment. */
  readonly disks: 'quick' | 'slow';
  /** Whether servers take snapshots and begin new logs all the time. */
  readonly files: 'few' | 'many';
  /** Whether somebody changes who is in the ensemble all the time. */
  readonly reconfig: boolean;
  /** So long clients work, and faults begin. */
  readonly durationMs: number;
  /** In the order in which they begin. */
  readonly faults: readonly EnsembleFault[];
}

export type EnsembleFault = PlannedFault | DataFault;

/** What an election knows nothing of. */
export type DataFault = { readonly atMs: number; readonly forMs: number } /** Of all servers at once. */ & (
  | { readonly kind: 'power cut' }
  | { readonly kind: 'failing sync' | 'full disk' | 'slow disk'; readonly server: number }
  /** The disk completes nothing. A server that waits for it on its event loop freezes. */
  | { readonly kind: 'stalled disk'; readonly server: number }
  /**
   * A server begins anew with an empty disk. Nobody does that to an ensemble that is not whole: a quorum that has forgotten
   * something is no quorum. So it waits until all are in step.
   */
  | { readonly kind: 'wiped disk'; readonly server: number }
  /** It starts again, and goes down once more after so many things that it has done with its disk. */
  | { readonly kind: 'interrupted start'; readonly server: number; readonly afterSteps: number }
  /** All clients lose their connections. */
  | { readonly kind: 'lost connections' }
);

export type FaultKind = EnsembleFault['kind'];

export interface EnsemblePlanOptions {
  /** Default: 3 or 5, by chance. */
  readonly participants?: number;
  /** Default: none or one, by chance. */
  readonly observers?: number;
  /** Default: the leader. */
  readonly observerSource?: EnsemblePlan['observerSource'] | 'either';
  /** Default: 1 to 3, by chance. */
  readonly clients?: number;
  /** Default: nobody changes the ensemble. */
  readonly reconfig?: boolean;
  /** Default: any. */
  readonly faults?: readonly FaultKind[];
  /** Just this happens; all else is left to chance. */
  readonly script?: readonly EnsembleFault[];
}

const RUN_DURATION_MS = 20_000;
/** An ensemble has a leader by then. */
const FIRST_ELECTION_MS = 1000;
const MAX_FAULT_MS = 7000;
/** Longer than `syncLimit`, so that some stalls make their server leave the ensemble. */
const MAX_STALL_MS = 14_000;
const MAX_FAULTS = 10;
const MAX_STEPS = 40;

const DATA_FAULTS: readonly FaultKind[] = [
  'power cut',
  'interrupted start',
  'failing sync',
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
    network: pick(['calm', 'ordinary', 'ordinary', 'rough']),
    disks: pick(['quick', 'slow']),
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
  if (kind === 'power cut' || kind === 'lost connections') return { ...timing, kind };
  if (kind === 'interrupted start') return { ...timing, kind, server, afterSteps: random.integer(MAX_STEPS) };
  return { ...timing, kind, server };
}

/** One plan in three has a stalled disk. Its own random stream keeps the seed's other faults independent of it. */
function randomStalls(random: SeededRandom, ids: readonly number[]): DataFault[] {
  if (random.integer(3) > 0) return [];
  return [{ ...randomDataFault(random, ids, 'stalled disk'), forMs: random.integer(MAX_STALL_MS) }];
}

/** Plans that have a little less in them, those that leave out most first. */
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
  if (plan.network !== 'calm') yield { ...plan, network: 'calm' };
  if (plan.disks !== 'quick') yield { ...plan, disks: 'quick' };
  if (plan.files !== 'few') yield { ...plan, files: 'few' };
  if (plan.reconfig) yield { ...plan, reconfig: false };
}

/** The faults that concern the first servers alone. */
function faultsUpToServer({ faults }: EnsemblePlan, maxId: number): Pick<EnsemblePlan, 'faults'> {
  const idsOf = (fault: EnsembleFault): number[] =>
    Object.entries(fault).flatMap(([name, value]) =>
      ['server', 'from', 'to', 'one', 'other', 'side'].includes(name) ? (value as number | number[]) : [],
    );
  return { faults: faults.filter((fault) => idsOf(fault).every((id) => id <= maxId)) };
}

/** A plan as people read it. */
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
  const lines = faults.map(({ kind, atMs, forMs, ...details }) => {
    const parameters = Object.entries(details).map(([name, value]) => ` ${name} ${value}`);
    return `  ${atMs} ms: ${kind}${parameters.join('')}, for ${forMs} ms\n`;
  });
  const observing = ` and ${observers} observer${observers > 1 ? 's' : ''} of ${observerSource === 'leader' ? 'the leader' : 'followers'}`;
  const servers = `${participants} servers${observers > 0 ? observing : ''}`;
  return `seed ${seed}: ${servers}, ${clients} client${clients > 1 ? 's' : ''}, ${network} network, ${disks} disks, ${files} files${reconfig ? ', other members all the time' : ''}\n${lines.join('')}`;
}
