/**
 * Coverage marks for simulated ensembles. A run that never reaches a hard case proves nothing, so the tests require
 * each of these to occur.
 */
import type { ConnectResponse, ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import type { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';

export const COVERAGE_MARKS = [
  'a learner caught up on missing transactions (DIFF)',
  'a DIFF included commits made while the log was being read',
  'a learner truncated its log (TRUNC)',
  'a learner installed a snapshot (SNAP)',
  'a snapshot was sent during concurrent writes',
  'a server restarted with an empty disk',
  'a lost disk left a commit on less than a quorum',
  'a server stopped after a disk error',
  'a new leader committed a proposal from an earlier epoch',
  'an uncommitted proposal was discarded after a failover',
  'a deposed leader made a proposal',
  'a session moved to another server',
  'a REVALIDATE waited behind forwarded requests',
  'a session expired',
  'ephemeral nodes were deleted with their session',
  'a watch fired',
  'a client sent a write to a follower or observer',
  'a client sent a sync to a follower or observer',
  'an observer synchronized from a follower',
  'a client resumed its session and reused an xid',
  'a server reported that a session had expired',
  'a client connected to a read-only server',
  'a configuration was activated',
  'a new server became a voter',
  'a leader ran out of zxids',
  'a fault struck at a step of the protocol',
  'the ensemble recovered without a lost server',
  'a copy of a disk was recovered after a power loss',
  'a server refused to start until its files were repaired',
  'a backup was taken',
  'a backup was restored',
  'old files were purged',
  'a container or TTL node was deleted',
  'a request was throttled',
] as const;

export type CoverageMark = (typeof COVERAGE_MARKS)[number];

/** How often the run reached each mark. */
export function countCoverageMarks(run: EnsembleFaultRun): ReadonlyMap<CoverageMark, number> {
  const counts = new Map<CoverageMark, number>();
  const count = (mark: CoverageMark, times = 1): void => {
    counts.set(mark, (counts.get(mark) ?? 0) + times);
  };
  count(
    'a DIFF included commits made while the log was being read',
    run.stateChecker?.leaders.overlappedReadCount ?? 0,
  );
  count('a REVALIDATE waited behind forwarded requests', run.stateChecker?.leaders.heldRevalidateCount ?? 0);
  count('a lost disk left a commit on less than a quorum', run.stateChecker?.lostDisks.riskyCount ?? 0);
  countServerMarks(run, count);
  countSessionMarks(run, count);
  countMembershipMarks(run, count);
  countStorageMarks(run, count);
  return counts;
}

type MarkCounter = (mark: CoverageMark, times?: number) => void;

function countServerMarks({ plan, events, checker, zoo, faults }: EnsembleFaultRun, count: MarkCounter): void {
  let epoch = 0n;
  const lastEventByServer = new Map<bigint, ZabEvent>();
  for (const event of events) {
    const previous = lastEventByServer.get(event.server);
    lastEventByServer.set(event.server, event);
    if (event.kind === 'leads') epoch = event.epoch;
    else if (event.kind === 'truncates') count('a learner truncated its log (TRUNC)');
    else if (event.kind === 'installs a snapshot') {
      count('a learner installed a snapshot (SNAP)');
      const writes = events.some(
        ({ kind, atMs }) => kind === 'proposes' && atMs < event.atMs && atMs > event.atMs - 100,
      );
      if (writes) count('a snapshot was sent during concurrent writes');
    } else if (event.kind === 'follows' && previous?.kind === 'logs')
      count('a learner caught up on missing transactions (DIFF)');
    else if (event.kind === 'proposes' && epochOf(event.txn.zxid) < epoch) {
      count('a deposed leader made a proposal');
    }
  }
  count('a new leader committed a proposal from an earlier epoch', checker.inheritedCount);
  count('an uncommitted proposal was discarded after a failover', checker.discardedCount);
  for (const { machine } of zoo.members) {
    const stops = machine.logEntries.filter(({ message }) => message.startsWith('shutting down after a fatal error'));
    count('a server stopped after a disk error', stops.length);
    count(
      'a leader ran out of zxids',
      machine.logEntries.filter(({ message }) => message.endsWith('run out of zxids')).length,
    );
  }
  count('a server restarted with an empty disk', faults.wipedDisks);
  count('a fault struck at a step of the protocol', faults.triggeredCount);
  const isObserverLogEntry = ({ message }: { message: string }): boolean => /^synchronizing observer/.test(message);
  if (plan.observerSource === 'followers') {
    const seen = zoo.members.flatMap(({ machine }) => machine.logEntries.filter(isObserverLogEntry));
    count('an observer synchronized from a follower', seen.length);
  }
}

function countSessionMarks({ transcript, checker, events }: EnsembleFaultRun, count: MarkCounter): void {
  const leaders = events.filter(({ kind }) => kind === 'leads').reverse();
  const servers = new Map<bigint, string>();
  for (const entry of transcript.entries) {
    if (entry.kind !== 'packet') continue;
    const { packet, from, to } = entry;
    if (packet.kind === 'event') count('a watch fired');
    if (packet.kind === 'reply' && (packet.details.header as ReplyHeader).err === ErrorCode.ThrottledOp)
      count('a request was throttled');
    if (packet.kind === 'connectResponse') {
      const { sessionId, timeOut, readOnly } = packet.details.record as ConnectResponse;
      if (timeOut === 0) count('a server reported that a session had expired');
      else if (readOnly) count('a client connected to a read-only server');
      if (timeOut > 0 && (servers.get(sessionId) ?? from) !== from) count('a session moved to another server');
      servers.set(sessionId, from);
    }
    const leader = leaders.find(({ atMs }) => atMs < entry.atMs)?.server;
    if (packet.kind !== 'request' || to === `zoo${leader}`) continue;
    if (opcodeOf(entry) === OpCode.sync) count('a client sent a sync to a follower or observer');
    if (opcodeOf(entry) === OpCode.setData) count('a client sent a write to a follower or observer');
  }
  const writes = new Set<string>();
  for (const { header, body } of checker.history) {
    const write = `${header.clientId} ${header.cxid}`;
    if (header.cxid > 0 && writes.has(write)) count('a client resumed its session and reused an xid');
    writes.add(write);
    if (body.type === OpCode.deleteContainer) count('a container or TTL node was deleted');
    if (body.type !== OpCode.closeSession) continue;
    // A cxid of 0 means that no client requested the close.
    if (header.cxid === 0) count('a session expired');
    if (body.record?.paths2Delete?.length) count('ephemeral nodes were deleted with their session');
  }
}

function countMembershipMarks({ zoo, stateChecker, faults }: EnsembleFaultRun, count: MarkCounter): void {
  for (const { votingMembers } of stateChecker?.configurations.slice(1) ?? []) {
    count('a configuration was activated');
    if ([...votingMembers.keys()].some((id) => !zoo.verifier.allMembers.has(id))) count('a new server became a voter');
  }
  count('the ensemble recovered without a lost server', Math.sign(faults.lostServers.size));
}

function countStorageMarks({ zoo, stateChecker, faults, backupJob }: EnsembleFaultRun, count: MarkCounter): void {
  for (const recovery of stateChecker?.recoveries.values() ?? [])
    count('a copy of a disk was recovered after a power loss', recovery.count);
  count('a server refused to start until its files were repaired', faults.refusalCount);
  count('a backup was taken', backupJob?.counts.snapshot ?? 0);
  count('a backup was restored', backupJob?.counts.restore ?? 0);
  const logEntries = zoo.members.flatMap(({ machine }) => machine.logEntries);
  count('old files were purged', logEntries.filter(({ message }) => message.startsWith('purged')).length);
}

const opcodeOf = ({ packet }: PacketEntry): unknown => (packet.details.header as { type?: number } | null)?.type;
