/** The faults of a simulated ensemble: their kinds, how to draw one, and how to describe it. */

import { FAULT_KINDS, formatFault, type PlannedFault, randomFault } from '#simulator/cluster/election/election-plan.js';
import type { DiskFaultKind } from '#simulator/cluster/ensemble/disk-fault-injector.js';
import type { Occurrence, Trigger } from '#simulator/cluster/ensemble/protocol-events.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

/** With a trigger, the fault waits from `atMs` on for a step of the protocol, and strikes the machine that takes it. */
export type EnsembleFault = (PlannedFault | DataFault) & { readonly trigger?: Trigger };

/** Faults that involve disks, clients or single connections, which election plans do not have. */
export type DataFault = { readonly atMs: number; readonly forMs: number } & (
  | { readonly kind: 'power loss' } // Affects all servers at once.
  | { readonly kind: DiskFaultKind | 'rotten byte'; readonly server: number }
  /** Unlike in a crash, what the process has written stays in the page cache, durable or not. */
  | { readonly kind: 'kill'; readonly server: number }
  /** Kills a server after `afterSteps` disk operations. It restarts, and may lose power after `recoverySteps` more. */
  | {
      readonly kind: 'kill at a disk step';
      readonly server: number;
      readonly afterSteps: number;
      readonly recoverySteps: number | null;
    }
  | { readonly kind: 'crash at a disk step'; readonly server: number; readonly afterSteps: number }
  /** The disk completes nothing. A server that waits for it on its event loop freezes. */
  | { readonly kind: 'stalled disk'; readonly server: number }
  /** Every disk but this server's stalls, so its ACKs wait for a quorum. */
  | { readonly kind: 'other disks stalled'; readonly server: number }
  /** Restarts a server with an empty disk. The wipe waits while the ensemble need not survive it. */
  | { readonly kind: 'wiped disk'; readonly server: number }
  /** Restarts a server and crashes it again after `afterSteps` disk operations. */
  | { readonly kind: 'interrupted start'; readonly server: number; readonly afterSteps: number }
  /** The server stays down after the other faults have ended, as long as the rest are a quorum. */
  | { readonly kind: 'permanent crash'; readonly server: number }
  /** Like that, but first its disk hangs and its connections fall silent one by one, so each peer misses another suffix. */
  | { readonly kind: 'gradual failure'; readonly server: number }
  /** All clients lose their connections. */
  | { readonly kind: 'lost connections' }
  /** The other servers lose their connections to the leader, which notices only after `syncLimit`. */
  | { readonly kind: 'deserted leader' }
  /** The server and the rival both act as if the rival had been elected. Zab must be safe whatever an election says. */
  | { readonly kind: 'wrong leader'; readonly server: number; readonly rival: number }
  | { readonly kind: 'client partition' | 'slow client'; readonly client: number }
  /** The client pauses, and its partition ends this long after an expiry, so that what the client has sent arrives then. */
  | { readonly kind: 'partition until an expiry'; readonly client: number }
  /** The process restarts, and resumes its session. */
  | { readonly kind: 'client crash'; readonly client: number }
  | (Stall &
      (
        | { readonly kind: 'silent crash' | 'stalled connections' | 'half-open connections'; readonly server: number }
        | { readonly kind: 'silent client crash' | 'stalled client connection'; readonly client: number }
      ))
);

/** What the machine sends on its current connections, including a reset, is held back. New connections work. */
export interface Stall {
  readonly stallMs: number;
  /** Whether the data arrives earlier, right after a new connection to the same peer has overtaken it. */
  readonly endsWhenOvertaken: boolean;
}

export type FaultKind = EnsembleFault['kind'];

export const RUN_DURATION_MS = 20_000;
export const MAX_FAULT_MS = 7000;
/** Longer than `syncLimit`, so that some stalls make their server leave the ensemble. */
export const MAX_STALL_MS = 14_000;
const MAX_STEPS = 40;
/** About as many as a snapshot takes, or the repairs at the beginning of a start. */
const FEW_STEPS = 8;

/** @param ids the servers */
export function randomEnsembleFault(
  random: SeededRandom,
  kind: FaultKind,
  ids: readonly number[],
  clients = 1,
): EnsembleFault {
  if (isElectionFault(kind)) return randomFault(random, ids, [kind]);
  const timing = { atMs: random.integer(RUN_DURATION_MS), forMs: random.integer(MAX_FAULT_MS) };
  const server = random.pick(ids);
  const stall = (): Stall => ({ stallMs: random.integer(MAX_FAULT_MS), endsWhenOvertaken: random.integer(2) === 0 });
  switch (kind) {
    case 'power loss':
    case 'lost connections':
    case 'deserted leader':
      return { ...timing, kind };
    case 'wrong leader':
      return { ...timing, kind, server, rival: random.pick(ids) };
    case 'interrupted start':
      return { ...timing, kind, server, afterSteps: random.integer(MAX_STEPS) };
    case 'crash at a disk step':
      return { ...timing, kind, server, afterSteps: random.integer(FEW_STEPS) };
    case 'kill at a disk step': {
      const recoverySteps = random.pick([null, random.integer(FEW_STEPS), random.integer(MAX_STEPS)]);
      return { ...timing, kind, server, afterSteps: random.integer(FEW_STEPS), recoverySteps };
    }
    case 'client partition':
    case 'partition until an expiry':
    case 'slow client':
    case 'client crash':
      return { ...timing, kind, client: 1 + random.integer(clients) };
    case 'silent client crash':
    case 'stalled client connection':
      return { ...timing, ...stall(), kind, client: 1 + random.integer(clients) };
    case 'silent crash':
    case 'stalled connections':
    case 'half-open connections':
      return { ...timing, ...stall(), kind, server };
    default:
      return { ...timing, kind, server };
  }
}

/** Half of these durations are uniform. In the other half, milliseconds are as likely as seconds. */
export const skewedMs = (random: SeededRandom, maxMs: number): number =>
  random.integer(random.withProbability(1 / 2) ? maxMs : 1 + (maxMs >> random.integer(10)));

const isElectionFault = (kind: FaultKind): kind is PlannedFault['kind'] =>
  (FAULT_KINDS as readonly FaultKind[]).includes(kind);

export function formatEnsembleFault(fault: EnsembleFault): string {
  const { trigger } = fault;
  if (trigger === undefined) return formatEffect(fault);
  const repeats =
    trigger.times > 1
      ? `, ${trigger.times} times${trigger.hasOneVictim ? ' on one machine' : ''}, at most as long`
      : '';
  return `${trigger.delayMs} ms after ${trigger.event} (at 1 in ${trigger.every}${repeats}), aimed there: ${formatEffect(fault)}`;
}

function formatEffect(fault: EnsembleFault): string {
  const duration = `for ${fault.forMs} ms`;
  switch (fault.kind) {
    case 'power loss':
      return `all servers lose power ${duration}`;
    case 'fsync error':
    case 'write error':
    case 'directory fsync error':
    case 'metadata error':
      return `server ${fault.server} gets one ${fault.kind}, and its disk is repaired after ${fault.forMs} ms`;
    case 'rotten byte':
      return `a byte rots in a recent snapshot or log of server ${fault.server}`;
    case 'kill':
      return `server ${fault.server} is killed, and restarts after ${fault.forMs} ms`;
    case 'crash at a disk step':
      return `server ${fault.server} loses power ${duration}, after ${fault.afterSteps} disk operations`;
    case 'kill at a disk step': {
      const second = fault.recoverySteps === null ? '' : `, and loses power ${fault.recoverySteps} into its recovery`;
      return `server ${fault.server} is killed ${duration}, after ${fault.afterSteps} disk operations${second}`;
    }
    case 'full disk':
      return `the disk of server ${fault.server} is nearly full ${duration}`;
    case 'slow disk':
      return `the disk of server ${fault.server} is slow ${duration}`;
    case 'stalled disk':
      return `the disk of server ${fault.server} stalls ${duration}`;
    case 'other disks stalled':
      return `the disks of all servers but ${fault.server} stall ${duration}`;
    case 'wiped disk':
      return `server ${fault.server} restarts with an empty disk, as soon as the others can make up for it`;
    case 'interrupted start':
      return `server ${fault.server} reboots, crashes after ${fault.afterSteps} disk operations, and restarts at ${fault.atMs + fault.forMs} ms`;
    case 'permanent crash':
      return `server ${fault.server} crashes, and stays down unless the quorum needs it`;
    case 'gradual failure':
      return `server ${fault.server} loses its disk and then its links, and stays down unless the quorum needs it`;
    case 'silent crash':
      return `server ${fault.server} loses power ${duration}, and its peers get no reset ${formatStall(fault)}`;
    case 'stalled connections':
      return `what server ${fault.server} sends on its open connections is held back ${formatStall(fault)}`;
    case 'half-open connections':
      return `server ${fault.server} loses its connections, and its peers do not notice ${formatStall(fault)}`;
    case 'lost connections':
      return 'all client connections break';
    case 'deserted leader':
      return `the other servers lose their connections to the leader, which is isolated ${duration}`;
    case 'wrong leader':
      return `server ${fault.server} takes server ${fault.rival} for the winner of an election, and so does that server`;
    case 'client partition':
      return `client ${fault.client} is partitioned from all servers ${duration}`;
    case 'partition until an expiry':
      return `client ${fault.client} pauses, and is partitioned until at most ${fault.forMs} ms after a session expires`;
    case 'slow client':
      return `the links of client ${fault.client} are slow ${duration}`;
    case 'client crash':
      return `client ${fault.client} restarts and resumes its session`;
    case 'silent client crash':
      return `client ${fault.client} restarts and resumes its session, and what it sent is held back ${formatStall(fault)}`;
    case 'stalled client connection':
      return `what client ${fault.client} sends on its open connection is held back ${formatStall(fault)}`;
    default:
      return formatFault(fault);
  }
}

const formatStall = ({ stallMs, endsWhenOvertaken }: Stall): string =>
  `for ${stallMs} ms${endsWhenOvertaken ? ', or until a new connection opens' : ''}`;

/** Redirects a fault to the machines of an event. A fault on a link then affects what the event's server receives. */
export function aimAt(fault: EnsembleFault, { server, client }: Omit<Occurrence, 'event'>): EnsembleFault {
  if ('client' in fault) return { ...fault, client: client ?? fault.client };
  if ('server' in fault) return { ...fault, server };
  if ('to' in fault) return { ...fault, to: server, from: fault.from === server ? fault.to : fault.from };
  return fault;
}
