/**
 * The steps of the protocol that can trigger a fault. Some windows last a millisecond, so a fault at a random time would
 * almost never hit them.
 */
import type { ConnectRequest, RequestHeader } from '#05-jute/records/proto.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { isReconfigTxn, type Transaction } from '#06-network-protocol/transactions/txn.js';
import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import { INCOMPLETE_MARKER } from '#32-storage/discarded/discarded-history.js';
import { UNFINISHED_PREFIX } from '#32-storage/snapshot-task.js';
import type { CommittedHistory } from '#simulator/checkers/committed-history.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export const PROTOCOL_EVENTS = [
  'acceptedEpoch is replaced',
  'a learner begins to synchronize',
  'a learner logs a transaction of a DIFF',
  'a learner truncates its log or installs a snapshot',
  'currentEpoch is replaced',
  'a server starts serving',
  'a leader proposes',
  'a learner logs a proposal',
  'a leader proposes a reconfig',
  'a leader proposes a reconfig that adds a voter',
  'a learner logs a reconfig',
  'a proposed configuration is saved',
  'a committed configuration is saved',
  'a log is created',
  'a snapshot is begun',
  'a replacement of the data is begun',
  'a session expires',
  'a client sends a request',
  'a client resumes its session',
  'a client closes its session',
] as const;

/** The sweep's trigger: a server completes an fsync, or sends to another server. */
export const IO_STEP = 'an I/O step';

export type ProtocolEvent = (typeof PROTOCOL_EVENTS)[number] | typeof IO_STEP;

export interface Trigger {
  readonly event: ProtocolEvent;
  /** The fault strikes at every nth occurrence, this many times. */
  readonly every: number;
  readonly times: number;
  readonly delayMs: number;
  /** Only the machine that was struck first is struck again. */
  readonly hasOneVictim?: boolean;
}

/** An event, with the numbers of the machines that take part in it. */
export interface Occurrence {
  readonly event: ProtocolEvent;
  readonly server: number;
  readonly client?: number;
}

const EVENT_BY_FILE: Readonly<Record<string, ProtocolEvent>> = {
  acceptedEpoch: 'acceptedEpoch is replaced',
  'currentEpoch.tmp': 'a learner begins to synchronize',
  currentEpoch: 'currentEpoch is replaced',
  'zoo.cfg.dynamic.next': 'a proposed configuration is saved',
  'zoo.cfg': 'a committed configuration is saved',
};

const EVENTS_BY_NEW_FILE: readonly (readonly [string, ProtocolEvent])[] = [
  ['/log.', 'a log is created'],
  [`/${UNFINISHED_PREFIX}snapshot.`, 'a snapshot is begun'],
  [INCOMPLETE_MARKER, 'a replacement of the data is begun'],
];

const numberOf = (machine: string): number => Number(machine.replace(/^\D+/, ''));

export function occurrenceOfIo(event: SimulationEvent): Occurrence | null {
  if (event.kind === 'sync') return { event: IO_STEP, server: numberOf(event.machine) };
  const isBetweenServers = event.kind === 'send' && event.from.startsWith('zoo') && event.to.startsWith('zoo');
  return isBetweenServers ? { event: IO_STEP, server: numberOf(event.from) } : null;
}

export function occurrenceOnDisk(event: SimulationEvent): Occurrence | null {
  if (event.kind !== 'rename' && event.kind !== 'create') return null;
  const step =
    event.kind === 'rename'
      ? EVENT_BY_FILE[event.to.slice(event.to.lastIndexOf('/') + 1)]
      : EVENTS_BY_NEW_FILE.find(([part]) => event.path.includes(part))?.[1];
  return step === undefined ? null : { event: step, server: numberOf(event.machine) };
}

/** @param peer the event's server */
export function occurrenceInZab(
  event: ZabEvent,
  peer: QuorumPeer | null,
  history: CommittedHistory,
): Occurrence | null {
  const at = (step: ProtocolEvent): Occurrence => ({ event: step, server: Number(event.server) });
  switch (event.kind) {
    case 'proposes':
      if (!isReconfigTxn(event.txn.bytes)) return at('a leader proposes');
      return at(
        peer && isAddingVoter(peer) ? 'a leader proposes a reconfig that adds a voter' : 'a leader proposes a reconfig',
      );
    case 'logs':
      if (isReconfigTxn(event.txn.bytes)) return at('a learner logs a reconfig');
      return at(peer?.server ? 'a learner logs a proposal' : 'a learner logs a transaction of a DIFF');
    case 'truncates':
    case 'installs a snapshot':
      return at('a learner truncates its log or installs a snapshot');
    case 'leads':
    case 'follows':
      return at('a server starts serving');
    case 'delivers':
      return (peer?.state ?? 'leading') === 'leading' && isExpiry(history.at(event.zxid))
        ? at('a session expires')
        : null;
    case 'restores':
      return null;
  }
}

/** No client has requested a close with the cxid 0. */
const isExpiry = (txn: Transaction | null): boolean =>
  txn?.header.type === OpCode.closeSession && txn.header.cxid === 0;

const isAddingVoter = ({ membership: { committed, latest } }: QuorumPeer): boolean =>
  [...latest.votingMembers.keys()].some((id) => !committed.votingMembers.has(id));

export function occurrenceAtClient({ packet, from, to }: PacketEntry): Occurrence | null {
  if (!from.startsWith('client')) return null;
  const machines = { server: numberOf(to), client: numberOf(from) };
  if (packet.kind === 'request') {
    const isClose = (packet.details.header as RequestHeader).type === OpCode.closeSession;
    return { event: isClose ? 'a client closes its session' : 'a client sends a request', ...machines };
  }
  const isResumed =
    packet.kind === 'connectRequest' && (packet.details.record as ConnectRequest).sessionId !== NO_SESSION;
  return isResumed ? { event: 'a client resumes its session', ...machines } : null;
}
