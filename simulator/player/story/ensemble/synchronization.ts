/** Finds the synchronizations that change a learner's log: what it receives, and what it has to discard. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { byCount } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { isCommitted, isDurable, listWrites, logOf, memberAt } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import type { Located, Moment } from '#simulator/player/story/moment.js';

/**
 * The kinds are `caught-up`, and `diverged` followed by `truncated`. Broken servers have `gap`, `not-truncated` or
 * `early-ack` instead.
 */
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

/** What is wrong with the learner's log at the moment when it acknowledges NEWLEADER; null if nothing is. */
function flawOf(
  run: EnsembleRun,
  { start, end }: Synchronization,
  gained: readonly Zxid[],
): Pick<Moment, 'kind' | 'what' | 'why'> | null {
  const { from: leader, to: learner, text } = start.entry;
  const frame = run.frameAt(end.frame);
  const member = memberAt(frame, learner) ?? { id: 0 };
  const [log, history] = [logOf(frame, member), logOf(run.frameAt(start.frame), memberAt(frame, leader) ?? member)];
  const sent = `${leader} sends ${learner} ${gained.length > 0 ? listWrites(run, gained) : 'nothing'}`;
  const mode = text.split(' ')[0];
  const skipped = history.filter((zxid) => !log.includes(zxid) && zxid < (gained.at(-1) ?? 0n));
  if (skipped.length > 0) {
    const why = `${learner} now has a gap in its log, and nothing in the protocol tells it so.`;
    return { kind: 'gap', what: `${sent}, but skips ${listWrites(run, skipped)} (${mode}).`, why };
  }
  const kept = log.filter((zxid) => !history.includes(zxid) && !gained.includes(zxid));
  if (kept.length > 0) {
    const what = `${learner} keeps ${listWrites(run, kept)}, which the log of ${leader} does not have (${mode}).`;
    return { kind: 'not-truncated', what, why: "That is a bug: the two servers' histories now differ." };
  }
  if (gained.every((zxid) => isDurable(frame, member, zxid))) return null;
  const what = `${sent} (${mode}), and ${learner} acknowledges before it is on disk.`;
  return { kind: 'early-ack', what, why: 'That is a bug: the leader counts a copy that a power loss would erase.' };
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
  const flaw = flawOf(run, { report, start, end }, gained);
  if (flaw !== null) return [{ ...done, ...flaw }];
  if (discarded.length === 0) {
    const what = `${leader} sends ${learner} what its log lacks: ${listWrites(run, gained)} (${mode}).`;
    const why = "A server must have the leader's whole history on disk before it serves clients.";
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
