/**
 * What runs of simulated ensembles have come to see. One in which nothing difficult happens proves nothing; so tests ask for
 * each of these.
 */
import type { ConnectResponse } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#29-zab/simulation/zab-event.js';
import type { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';

export const COVERAGE_MARKS = [
  'a server that was away got what it lacked',
  'a server went back to what all have',
  'a server took over the whole tree',
  'a whole tree was sent while clients wrote',
  'a server began anew with an empty disk',
  'a server stopped because of its disk',
  'what a lost leader had proposed was committed by the next',
  'what a lost leader had proposed was forgotten',
  'a leader proposed when there was a later one',
  'a session went on with another server',
  'a session ended because its client was not heard',
  'nodes went with their session',
  'a client heard of a change',
  'a follower was asked to write',
  'a follower was asked to sync',
  'an observer learned from a follower',
] as const;

export type CoverageMark = (typeof COVERAGE_MARKS)[number];

/** How often each of them came up in a run. */
export function countCoverageMarks(run: EnsembleFaultRun): ReadonlyMap<CoverageMark, number> {
  const counts = new Map<CoverageMark, number>();
  const count = (mark: CoverageMark, times = 1): void => {
    counts.set(mark, (counts.get(mark) ?? 0) + times);
  };
  countServerMarks(run, count);
  countSessionMarks(run, count);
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
    else if (event.kind === 'goes back') count('a server went back to what all have');
    else if (event.kind === 'takes a tree') {
      count('a server took over the whole tree');
      const writes = events.some(
        ({ kind, atMs }) => kind === 'proposes' && atMs < event.atMs && atMs > event.atMs - 100,
      );
      if (writes) count('a whole tree was sent while clients wrote');
    } else if (event.kind === 'follows' && previous?.kind === 'logs')
      count('a server that was away got what it lacked');
    else if (event.kind === 'proposes' && epochOf(event.txn.zxid) < epoch) {
      count('a leader proposed when there was a later one');
    }
  }
  count('what a lost leader had proposed was committed by the next', checker.inheritedCount);
  count('what a lost leader had proposed was forgotten', checker.discardedCount);
  for (const { machine } of zoo.members) {
    const stops = machine.logEntries.filter(({ message }) => message.startsWith('shutting down after a fatal error'));
    count('a server stopped because of its disk', stops.length);
  }
  count('a server began anew with an empty disk', faults.wipedDisks);
  const isObserverLogEntry = ({ message }: { message: string }): boolean => /^server \d+ observes/.test(message);
  if (plan.observerSource === 'followers') {
    const seen = zoo.members.flatMap(({ machine }) => machine.logEntries.filter(isObserverLogEntry));
    count('an observer learned from a follower', seen.length);
  }
}

function countSessionMarks({ transcript, checker, events }: EnsembleFaultRun, count: MarkCounter): void {
  const leaders = events.filter(({ kind }) => kind === 'leads').reverse();
  const servers = new Map<bigint, string>();
  for (const entry of transcript.entries) {
    if (entry.kind !== 'packet') continue;
    const { packet, from, to } = entry;
    if (packet.kind === 'event') count('a client heard of a change');
    if (packet.kind === 'connectResponse') {
      const { sessionId } = packet.details.record as ConnectResponse;
      if ((servers.get(sessionId) ?? from) !== from) count('a session went on with another server');
      servers.set(sessionId, from);
    }
    const leader = leaders.find(({ atMs }) => atMs < entry.atMs)?.server;
    if (packet.kind !== 'request' || to === `zoo${leader}`) continue;
    if (opcodeOf(entry) === OpCode.sync) count('a follower was asked to sync');
    if (opcodeOf(entry) === OpCode.setData) count('a follower was asked to write');
  }
  for (const { header, body } of checker.history) {
    if (body.type !== OpCode.closeSession) continue;
    // Nobody has asked for it.
    if (header.cxid === 0) count('a session ended because its client was not heard');
    if (body.record?.paths2Delete?.length) count('nodes went with their session');
  }
}

const opcodeOf = ({ packet }: PacketEntry): unknown => (packet.details.header as { type?: number } | null)?.type;
