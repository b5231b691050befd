/**
 * What runs of simulated ensembles have come to see. One in which nothing difficult happens proves nothing; so tests ask for
 * each of these.
 */
import type { ConnectResponse } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#29-zab/simulation/zab-event.js';
import type { PlannedEnsemble } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';

export const SITUATIONS = [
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

export type Situation = (typeof SITUATIONS)[number];

/** How often each of them came up in a run. */
export function situationsOf(run: PlannedEnsemble): ReadonlyMap<Situation, number> {
  const counts = new Map<Situation, number>();
  const count = (situation: Situation, times = 1): void => {
    counts.set(situation, (counts.get(situation) ?? 0) + times);
  };
  countServers(run, count);
  countSessions(run, count);
  return counts;
}

type Count = (situation: Situation, times?: number) => void;

function countServers({ plan, events, checker, zoo, faults }: PlannedEnsemble, count: Count): void {
  let epoch = 0n;
  const lastOf = new Map<bigint, ZabEvent>();
  for (const event of events) {
    const before = lastOf.get(event.server);
    lastOf.set(event.server, event);
    if (event.kind === 'leads') epoch = event.epoch;
    else if (event.kind === 'goes back') count('a server went back to what all have');
    else if (event.kind === 'takes a tree') {
      count('a server took over the whole tree');
      const writes = events.some(
        ({ kind, atMs }) => kind === 'proposes' && atMs < event.atMs && atMs > event.atMs - 100,
      );
      if (writes) count('a whole tree was sent while clients wrote');
    } else if (event.kind === 'follows' && before?.kind === 'logs') count('a server that was away got what it lacked');
    else if (event.kind === 'proposes' && epochOf(event.txn.zxid) < epoch) {
      count('a leader proposed when there was a later one');
    }
  }
  count('what a lost leader had proposed was committed by the next', checker.inherited);
  count('what a lost leader had proposed was forgotten', checker.forgotten);
  for (const { machine } of zoo.members) {
    const stops = machine.logEntries.filter(({ message }) =>
      message.startsWith('stopping: this server can take no part'),
    );
    count('a server stopped because of its disk', stops.length);
  }
  count('a server began anew with an empty disk', faults.wipedDisks);
  const isAboutObserver = ({ message }: { message: string }): boolean => /^server \d+ observes/.test(message);
  if (plan.observed === 'followers') {
    const seen = zoo.members.flatMap(({ machine }) => machine.logEntries.filter(isAboutObserver));
    count('an observer learned from a follower', seen.length);
  }
}

function countSessions({ conversations, checker, events }: PlannedEnsemble, count: Count): void {
  const leaders = events.filter(({ kind }) => kind === 'leads').reverse();
  const servers = new Map<bigint, string>();
  for (const entry of conversations.entries) {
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
