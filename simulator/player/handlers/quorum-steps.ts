/** The handlers of the packets between a leader and its learners, and of a member's disk writes and role changes. */
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { EnsembleEntry, RoleEntry } from '#simulator/player/ensemble-run.js';
import { OPERATION_HANDLERS, wasRequested } from '#simulator/player/handlers/client-steps.js';
import type { HandlerSymbol } from '#simulator/player/handlers/handler-table.js';
import { handledBy, type Step } from '#simulator/player/handlers/step.js';
import type { NoteEntry } from '#simulator/player/scenario-run.js';

/** The packets that have the same handler whenever they are sent. */
const FIXED_STEPS: Readonly<Record<number, Step>> = {
  [PacketType.followerInfo]: handledBy('NewEpoch.getEpochToPropose'),
  [PacketType.observerInfo]: handledBy('NewEpoch.getEpochToPropose'),
  [PacketType.leaderInfo]: handledBy('acceptEpoch'),
  [PacketType.ackEpoch]: handledBy('NewEpoch.waitForEpochAck'),
  [PacketType.diff]: { handlers: ['beginSync'], sender: 'planSync' },
  [PacketType.trunc]: { handlers: ['beginSync', 'Database.truncateTo'], sender: 'planSync' },
  [PacketType.snap]: { handlers: ['beginSync', 'receiveSnapshot'], sender: 'planSync' },
  [PacketType.newLeader]: handledBy('syncWithLeader'),
  [PacketType.upToDate]: handledBy('syncWithLeader'),
  [PacketType.sync]: handledBy('LearnerRequestChain.onSyncReply'),
};

const SYNC_START_TYPES: readonly number[] = [PacketType.diff, PacketType.trunc, PacketType.snap];

/** @param earlier the entries before this one */
export function quorumStep(entry: QuorumEntry, earlier: readonly EnsembleEntry[]): Step {
  const packets = earlier.filter((other) => other.kind === 'quorum');
  switch (entry.type) {
    case PacketType.request:
      return handledBy(forwardedRequestHandler(entry.text.replace('REQUEST ', '')));
    case PacketType.ack:
      return ackStep(entry, packets);
    case PacketType.revalidate:
      return handledBy(
        isReply(entry, packets) ? 'LearnerRequestChain.onRevalidateReply' : 'LeaderSessions.revalidateSession',
      );
    case PacketType.ping:
      if (syncInProgress(entry.to, packets)) return handledBy('receiveTxnsUntil');
      return handledBy(
        isReply(entry, packets) ? 'LeaderSessions.touchSessions' : 'LearnerRequestChain.drainTouchedSessions',
      );
    default:
      return (
        FIXED_STEPS[entry.type] ??
        (syncInProgress(entry.to, packets) ? handledBy('receiveTxnsUntil') : broadcastStep(entry, earlier))
      );
  }
}

/** A change of the last transaction that a member has on disk. */
export function memberDiskStep({ machine, text }: NoteEntry, earlier: readonly EnsembleEntry[]): Step {
  const packets = earlier.filter((other) => other.kind === 'quorum');
  const start = syncInProgress(machine, packets);
  // Once the learner has acknowledged NEWLEADER, it only appends to its log.
  if (start === undefined || !isAwaitingNewLeaderAck(machine, packets)) return handledBy('TxnLog.commit');
  if (start.type === PacketType.snap) return handledBy('Database.replaceWith');
  const isTruncated = start.type === PacketType.trunc && text.startsWith(`${start.text.replace('TRUNC', 'has')} `);
  return handledBy(isTruncated ? 'Database.truncateTo' : 'TxnLog.commit');
}

export function roleStep({ machine, text }: RoleEntry, earlier: readonly EnsembleEntry[]): Step {
  if (text === 'looking') {
    const previous = earlier.findLast(
      (other) => ['restart', 'role'].includes(other.kind) && 'machine' in other && other.machine === machine,
    );
    // A server whose role has ended may wait before it starts the election.
    return handledBy(previous?.kind === 'restart' ? 'FastLeaderElection.lookForLeader' : 'PeerStateMachine.runRole');
  }
  if (!text.endsWith(', serving')) return handledBy('PeerStateMachine.elected');
  return handledBy(text.startsWith('leads') ? 'LeaderBroadcast.start' : 'Learner.broadcast');
}

function forwardedRequestHandler(operation: string): HandlerSymbol | undefined {
  if (operation === 'createSession') return 'LeaderZooKeeperServer.submitLearnerRequest';
  return operation === 'sync' ? 'Proposals.readBarrier' : OPERATION_HANDLERS[operation];
}

function ackStep({ from, text }: QuorumEntry, packets: readonly QuorumEntry[]): Step {
  if (isAwaitingNewLeaderAck(from, packets)) return handledBy('NewEpoch.waitForNewLeaderAck');
  // The ACK of UPTODATE carries the epoch with a counter of zero, which is not the zxid of a proposal.
  if (text.endsWith('00000000')) return handledBy('Proposals.processAck');
  return { handlers: ['Proposals.processAck'], sender: 'Follower.onLogged' };
}

function broadcastStep({ type, text, atMs }: QuorumEntry, earlier: readonly EnsembleEntry[]): Step {
  switch (type) {
    case PacketType.proposal: {
      const isExpiry = text.endsWith(' closeSession') && !wasRequested(['closeSession'], earlier, atMs);
      const cause = isExpiry ? ({ cause: 'PrimaryChain.expire' } as const) : {};
      return { handlers: ['PendingTxns.propose'], sender: 'Proposals.propose', ...cause };
    }
    case PacketType.commit:
    case PacketType.commitAndActivate:
      return { handlers: ['Follower.commit'], sender: 'Proposals.commit' };
    case PacketType.inform:
    case PacketType.informAndActivate:
      return { handlers: ['Observer.processInform'], sender: 'Proposals.commit' };
    default:
      return 'unknown';
  }
}

/** Returns the DIFF, TRUNC or SNAP that began a learner's synchronization, unless UPTODATE has ended it. */
function syncInProgress(learner: string, packets: readonly QuorumEntry[]): QuorumEntry | undefined {
  const last = packets.findLast(
    ({ to, type }) => to === learner && (type === PacketType.upToDate || SYNC_START_TYPES.includes(type)),
  );
  return last?.type === PacketType.upToDate ? undefined : last;
}

const isAwaitingNewLeaderAck = (learner: string, packets: readonly QuorumEntry[]): boolean =>
  packets.findLast(({ from, type }) => from === learner && type !== PacketType.ping)?.type === PacketType.ackEpoch;

/** PING and REVALIDATE travel in both directions. On each connection, the first one shows which direction asks. */
function isReply({ type, from, to }: QuorumEntry, packets: readonly QuorumEntry[]): boolean {
  const onLink = packets.filter((other) => [from, to].includes(other.from) && [from, to].includes(other.to));
  const connectionStart = onLink.findLastIndex((other) => other.type === PacketType.leaderInfo);
  return onLink.slice(connectionStart + 1).find((other) => other.type === type)?.from === to;
}
