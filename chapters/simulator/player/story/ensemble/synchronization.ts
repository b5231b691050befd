/** Finds the synchronizations that change a learner's log: what it receives, and what it has to discard. */
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { byCount } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { isCommitted, listWrites, logOf, memberAt } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import type { Located, Moment } from '#simulator/player/story/moment.js';

/** The kinds are `caught-up`, and `diverged` followed by `truncated`. */
export function synchronizations(run: EnsembleRun): Moment[] {
  return quorumPackets(run, PacketType.diff, PacketType.trunc, PacketType.snap).flatMap((start) => {
    const { from: leader, to: learner } = start.entry;
    const sent = quorumPackets(run, PacketType.ack, PacketType.ackEpoch).filter(({ entry }) => entry.from === learner);
    const end = sent.find(({ entryIndex }) => entryIndex > start.entryIndex);
    // If the learner's next packet is ACKEPOCH, this synchronization was interrupted.
    if (end?.entry.type !== PacketType.ack || end.entry.to !== leader) return [];
    const report = sent.findLast(({ entryIndex }) => entryIndex < start.entryIndex);
    return describe(run, { report: report ? [report] : [], start, end });
  });
}

interface Synchronization {
  /** The learner's ACKEPOCH, with its last zxid. */
  readonly report: readonly Located<QuorumEntry>[];
  readonly start: Located<QuorumEntry>;
  readonly end: Located<QuorumEntry>;
}

function describe(run: EnsembleRun, { report, start, end }: Synchronization): Moment[] {
  const { from: leader, to: learner, text } = start.entry;
  const [before, after] = [run.frameAt(start.frame), run.frameAt(end.frame)];
  const member = memberAt(before, learner) ?? { id: 0 };
  const [oldLog, newLog] = [logOf(before, member), logOf(after, member)];
  const gained = newLog.filter((zxid) => !oldLog.includes(zxid));
  const discarded = oldLog.filter((zxid) => !newLog.includes(zxid));
  const mode = text.split(' ')[0];
  const done = {
    frame: end.frame,
    focus: [learner],
    entryIndex: start.entryIndex,
    arrows: quorumArrows(run, [start, end]),
  };
  if (discarded.length === 0) {
    const what = `${leader} sends ${learner} what its log lacks: ${listWrites(run, gained)} (${mode}).`;
    const why = "A server must have the leader's whole history before it serves clients or counts toward a quorum.";
    return gained.length === 0 ? [] : [{ ...done, kind: 'caught-up', what, why }];
  }
  const [writes, it] = [listWrites(run, discarded), byCount(discarded, 'it', 'them')];
  const wasCommitted = discarded.some((zxid) => isCommitted(before, zxid));
  return [
    {
      kind: 'diverged',
      frame: start.frame,
      focus: [learner, leader],
      entryIndex: report[0]?.entryIndex ?? start.entryIndex,
      arrows: quorumArrows(run, report),
      what: `${learner} reports its log to ${leader}. It has ${writes}, which the leader's log does not.`,
      why: "The two histories differ, and the leader's always wins.",
    },
    {
      ...done,
      kind: 'truncated',
      what: `${learner} discards ${writes}${gained.length > 0 ? `, and receives ${listWrites(run, gained)}` : ''} (${mode}).`,
      why: wasCommitted
        ? 'A committed write is lost, which a correct ensemble never allows.'
        : `No server had committed ${it}, so no client has read ${it} or was told of a success.`,
    },
  ];
}
