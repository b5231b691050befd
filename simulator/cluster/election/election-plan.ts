/**
 * The plan of a simulated election: the servers, the state of their logs, and the schedule of faults. A plan is
 * generated from a seed, and can be shrunk after a failed run.
 */
import { shuffled } from '#runtime/shuffled.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

export interface ElectionPlan {
  readonly seed: number;
  /** Voters first, then observers. */
  readonly servers: readonly PlannedServer[];
  readonly network: 'ideal' | 'normal' | 'faulty';
  readonly faults: readonly PlannedFault[];
  /** Servers that are shut down for good when the faults are healed. The rest still form a quorum. */
  readonly permanentlyDown: readonly number[];
}

export interface PlannedServer {
  readonly id: number;
  readonly role: 'participant' | 'observer';
  readonly epoch: number;
  /** The number of transactions that it has logged in that epoch. */
  readonly transactions: number;
  readonly startMs: number;
  /** The number of election rounds that it went through before the run. */
  readonly pastRounds: number;
}

export type PlannedFault = { readonly atMs: number; readonly forMs: number } & (
  | { readonly kind: 'crash' | 'freeze' | 'isolate' | 'reset'; readonly server: number }
  /** Targets the current leader, and has no effect if there is none. */
  | { readonly kind: 'crash the leader' | 'isolate the leader' }
  /** Separates `side` from all other servers. */
  | { readonly kind: 'partition'; readonly side: readonly number[] }
  /** A partition that repeatedly forms and heals. */
  | { readonly kind: 'flapping partition'; readonly side: readonly number[]; readonly everyMs: number }
  | { readonly kind: 'one-way partition'; readonly from: number; readonly to: number }
  | { readonly kind: 'break connections'; readonly one: number; readonly other: number }
  /** Adds latency to all traffic to and from a server. */
  | { readonly kind: 'slow server'; readonly server: number; readonly latencyMs: number }
  | { readonly kind: 'slow link'; readonly from: number; readonly to: number; readonly latencyMs: number }
  | { readonly kind: 'clock jump'; readonly server: number; readonly byMs: number }
);

export interface PlanOptions {
  /** Default: 3, 5 or 7, at random. */
  readonly voters?: number;
  /** Default: 0 to 2, at random. */
  readonly observers?: number;
  /** Default: up to 7. */
  readonly faults?: number;
}

/** Faults start before this time, and end soon after it. */
export const FAULTS_UNTIL_MS = 40_000;
const MAX_FAULT_MS = 15_000;

export function createElectionPlan(seed: number, options: PlanOptions = {}): ElectionPlan {
  const random = new SeededRandom(seed).fork('plan');
  const voters = options.voters ?? random.pick([3, 3, 5, 5, 7]);
  const observers = options.observers ?? random.pick([0, 0, 1, 2]);
  const ids = Array.from({ length: voters + observers }, (_, index) => index + 1);
  // Draw from only a few distinct logs, so that ties are common.
  const servers = ids.map((id, index) => ({
    id,
    role: index < voters ? ('participant' as const) : ('observer' as const),
    epoch: random.pick([1, 1, 1, 2]),
    transactions: random.pick([0, 5, 5, 9]),
    startMs: random.pick([0, 0, random.integer(300), random.integer(20_000)]),
    pastRounds: random.pick([0, 0, 0, 1, 5]),
  }));
  const faultCount = options.faults ?? random.integer(8);
  const faults = Array.from({ length: faultCount }, () => randomFault(random, ids)).sort((a, b) => a.atMs - b.atMs);
  const permanentlyDown = random.withProbability(1 / 3)
    ? shuffled(ids.slice(0, voters), random).slice(0, (voters - 1) >> 1)
    : [];
  return { seed, servers, network: random.pick(['ideal', 'normal', 'normal', 'faulty']), faults, permanentlyDown };
}

/**
 * A plan without faults, which the best candidate must win. The servers start either at about the same time or one by
 * one, each before the finalize wait of the earlier ones has ended.
 */
export function createFaultFreePlan(seed: number, options: Omit<PlanOptions, 'faults'> = {}): ElectionPlan {
  const random = new SeededRandom(seed).fork('quiet plan');
  const plan = createElectionPlan(seed, { ...options, faults: 0 });
  const isStaggered = random.withProbability(1 / 2);
  let startMs = 0;
  const servers = [...plan.servers].sort(compareCandidates).map((server) => {
    startMs = (isStaggered ? startMs : 0) + random.integer(MAX_START_GAP_MS);
    return { ...server, startMs };
  });
  return {
    ...plan,
    servers: servers.sort(byId),
    network: random.withProbability(1 / 2) ? 'ideal' : 'normal',
    permanentlyDown: [],
  };
}

/** Short enough for a new server's vote to arrive before the others' 200 ms finalize wait ends. */
const MAX_START_GAP_MS = 150;

/** Whether the best candidate must win: there are no faults, and every better candidate starts in time. */
export function isFaultFree({ faults, permanentlyDown, network, servers }: ElectionPlan): boolean {
  const voters = servers.filter(({ role }) => role === 'participant').sort((a, b) => a.startMs - b.startMs);
  let best = voters[0] as PlannedServer;
  for (const voter of voters) {
    if (compareCandidates(voter, best) <= 0) continue;
    if (voter.startMs - best.startMs >= MAX_START_GAP_MS) return false;
    best = voter;
  }
  return faults.length === 0 && permanentlyDown.length === 0 && network !== 'faulty';
}

/** Sorts observers first and the best candidate last. */
export function compareCandidates(one: PlannedServer, other: PlannedServer): number {
  return (
    Number(one.role === 'participant') - Number(other.role === 'participant') ||
    one.epoch - other.epoch ||
    one.transactions - other.transactions ||
    one.id - other.id
  );
}

const byId = (one: PlannedServer, other: PlannedServer): number => one.id - other.id;

export const FAULT_KINDS: readonly PlannedFault['kind'][] = [
  'crash',
  'freeze',
  'isolate',
  'reset',
  'crash the leader',
  'isolate the leader',
  'partition',
  'flapping partition',
  'one-way partition',
  'break connections',
  'slow server',
  'slow link',
  'clock jump',
];

/** @param kinds the fault's kind is drawn from these */
export function randomFault(
  random: SeededRandom,
  ids: readonly number[],
  kinds: readonly PlannedFault['kind'][] = FAULT_KINDS,
): PlannedFault {
  const timing = { atMs: random.integer(FAULTS_UNTIL_MS), forMs: random.integer(random.integer(MAX_FAULT_MS) + 1) };
  const kind = random.pick(kinds);
  const [server, other, ...rest] = shuffled(ids, random) as [number, number, ...number[]];
  switch (kind) {
    case 'crash':
    case 'freeze':
    case 'isolate':
    case 'reset':
      return { ...timing, kind, server };
    case 'crash the leader':
    case 'isolate the leader':
      return { ...timing, kind };
    case 'partition':
      return { ...timing, kind, side: [server, ...rest.slice(0, random.integer(rest.length + 1))] };
    case 'flapping partition':
      return { ...timing, kind, side: [server, ...rest.slice(0, 1)], everyMs: 100 + random.integer(3000) };
    case 'one-way partition':
      return { ...timing, kind, from: server, to: other };
    case 'break connections':
      return { ...timing, kind, one: server, other };
    case 'slow server':
      return { ...timing, kind, server, latencyMs: 50 + random.integer(500) };
    case 'slow link':
      return { ...timing, kind, from: server, to: other, latencyMs: 50 + random.integer(500) };
    case 'clock jump':
      return { ...timing, kind, server, byMs: random.integer(7_200_000) - 3_600_000 };
  }
}

// ------------------------------------------------------------------------------------------------ shrinking

/** Slightly smaller plans, largest reductions first. */
export function* shrinkCandidates(plan: ElectionPlan): Generator<ElectionPlan> {
  const { faults, servers, permanentlyDown } = plan;
  for (let size = faults.length; size >= 1; size >>= 1) {
    for (let from = 0; from + size <= faults.length; from += size) {
      yield { ...plan, faults: [...faults.slice(0, from), ...faults.slice(from + size)] };
    }
  }
  if (permanentlyDown.length > 0) yield { ...plan, permanentlyDown: [] };
  for (const { id, role } of servers) {
    if (role === 'observer') yield withoutServers(plan, [id]);
  }
  const voters = servers.filter(({ role }) => role === 'participant').map(({ id }) => id);
  if (voters.length > 3) {
    for (const one of voters) {
      for (const other of voters) if (one < other) yield withoutServers(plan, [one, other]);
    }
  }
  if (servers.some(({ startMs }) => startMs > 0)) {
    yield { ...plan, servers: servers.map((server) => ({ ...server, startMs: 0 })) };
  }
  if (servers.some(({ pastRounds }) => pastRounds > 0)) {
    yield { ...plan, servers: servers.map((server) => ({ ...server, pastRounds: 0 })) };
  }
  if (plan.network !== 'ideal') yield { ...plan, network: 'ideal' };
}

function withoutServers(plan: ElectionPlan, removed: readonly number[]): ElectionPlan {
  const remains = (id: number): boolean => !removed.includes(id);
  const faults = plan.faults.flatMap((fault): PlannedFault[] => {
    if ('side' in fault) {
      const side = fault.side.filter(remains);
      return side.length > 0 ? [{ ...fault, side }] : [];
    }
    const referencedIds = [
      'server' in fault ? fault.server : null,
      'from' in fault ? fault.from : null,
      'to' in fault ? fault.to : null,
      'one' in fault ? fault.one : null,
      'other' in fault ? fault.other : null,
    ];
    return referencedIds.every((id) => id === null || remains(id)) ? [fault] : [];
  });
  const servers = plan.servers.filter(({ id }) => remains(id));
  const voters = servers.filter(({ role }) => role === 'participant').length;
  return {
    ...plan,
    faults,
    servers,
    permanentlyDown: plan.permanentlyDown.filter(remains).slice(0, (voters - 1) >> 1),
  };
}

export function formatPlan(plan: ElectionPlan): string {
  const servers = plan.servers.map(({ id, role, epoch, transactions, startMs, pastRounds }) => {
    const label = `${role === 'observer' ? 'observer' : 'server'} ${id}`;
    const rounds = pastRounds > 0 ? `, after round ${pastRounds}` : '';
    return `  ${label}: epoch ${epoch}, ${transactions} transactions, starts at ${startMs} ms${rounds}\n`;
  });
  const faults = plan.faults.map((fault) => `  ${fault.atMs} ms: ${formatFault(fault)}\n`);
  const permanentlyDown =
    plan.permanentlyDown.length > 0 ? `  permanently down at the end: ${plan.permanentlyDown.join(', ')}\n` : '';
  return `seed ${plan.seed}, ${plan.network} network\n${servers.join('')}${faults.join('')}${permanentlyDown}`;
}

/** `server 2 crashes and restarts after 500 ms` */
export function formatFault(fault: PlannedFault): string {
  const duration = `for ${fault.forMs} ms`;
  switch (fault.kind) {
    case 'crash':
      return `server ${fault.server} crashes and restarts after ${fault.forMs} ms`;
    case 'crash the leader':
      return `the leader crashes and restarts after ${fault.forMs} ms`;
    case 'freeze':
      return `server ${fault.server} pauses ${duration}`;
    case 'reset':
      return `server ${fault.server} loses its volatile state and starts a new election`;
    case 'isolate':
      return `server ${fault.server} is isolated ${duration}`;
    case 'isolate the leader':
      return `the leader is isolated ${duration}`;
    case 'partition':
      return `partition between {${fault.side.join(', ')}} and the other servers ${duration}`;
    case 'flapping partition':
      return `partition between {${fault.side.join(', ')}} and the other servers, flapping every ${fault.everyMs} ms, ${duration}`;
    case 'one-way partition':
      return `one-way partition from server ${fault.from} to server ${fault.to} ${duration}`;
    case 'break connections':
      return `the connections between servers ${fault.one} and ${fault.other} break`;
    case 'slow server':
      return `all links of server ${fault.server} have at least ${fault.latencyMs} ms of latency ${duration}`;
    case 'slow link':
      return `the link from server ${fault.from} to server ${fault.to} has at least ${fault.latencyMs} ms of latency ${duration}`;
    case 'clock jump':
      return `the wall clock of server ${fault.server} jumps by ${fault.byMs} ms`;
  }
}
