/** Follows one transaction through the atomic broadcast: proposed, logged, acknowledged and committed. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleFrame, EnsembleRun, MemberFrame } from '#simulator/player/ensemble-run.js';
import {
  cellOf,
  clusterAt,
  epochAt,
  holdersOf,
  isDurable,
  isObserver,
  listMembers,
  listWrites,
  memberAt,
  nameOf,
} from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { firstFrame, isCut, type Located, type Moment } from '#simulator/player/story/moment.js';

interface Broadcast {
  readonly run: EnsembleRun;
  readonly zxid: Zxid;
  readonly label: string;
  readonly leader: MemberFrame;
  /** The packets of these types in the leader's term. A new leader's are part of its synchronization. */
  packets(...types: number[]): Located<QuorumEntry>[];
  /** The first frame of that term at which the condition holds. */
  when(condition: (frame: EnsembleFrame) => boolean): number | null;
}

/**
 * The kinds are `proposal`, `first-copy`, `ack`, `commit`, `late-copy` and `inform`, and on a broken server `early-ack`.
 * A single server has none of them.
 */
export function replication(run: EnsembleRun, zxid: Zxid): Moment[] {
  const start = firstFrame(run, ({ logs }) => logs.rows.some((row) => row.zxid === zxid));
  if (start === null || run.frameAt(start).servers.length === 1) return [];
  const leads = (frame: EnsembleFrame, member: MemberFrame): boolean =>
    member.leader === member.id && BigInt(epochAt(frame, member)) === epochOf(zxid);
  const leader = run.frameAt(start).servers.find((member) => leads(run.frameAt(start), member));
  if (leader === undefined) return [];
  const end =
    firstFrame(run, (frame) => !frame.servers.some((member) => leads(frame, member)), start) ?? run.frames.length;
  const broadcast: Broadcast = {
    run,
    zxid,
    leader,
    label: listWrites(run, [zxid]),
    packets: (...types) => quorumPackets(run, ...types).filter(({ frame }) => frame >= start && frame < end),
    when: (condition) => firstFrame(run, (frame, index) => index < end && condition(frame), start),
  };
  return [...proposal(broadcast), ...copies(broadcast), ...commit(broadcast), ...informs(broadcast)];
}

/** The packets of one broadcast, without the copy that a follower gets when it synchronizes later. */
function sentAtOnce({ zxid, packets }: Broadcast, ...types: number[]): Located<QuorumEntry>[] {
  const all = packets(...types).filter(({ entry }) => entry.zxid === zxid);
  return all.filter(({ entry }) => entry.atMs - (all[0]?.entry.atMs ?? 0) < 5);
}

function proposal(broadcast: Broadcast): Moment[] {
  const { run, zxid, label, leader } = broadcast;
  const sent = sentAtOnce(broadcast, PacketType.proposal);
  const last = sent.at(-1);
  if (last === undefined) return [];
  const frame = run.frameAt(last.frame);
  // A packet that a later fault destroys is still on its way.
  const arrows = quorumArrows(run, sent).map((arrow) => ({
    ...arrow,
    isLost: isCut(frame, arrow.from, arrow.to) || memberAt(frame, arrow.to)?.state === 'down',
    isUnderWay: cellOf(frame, memberAt(frame, arrow.to) ?? { id: 0 }, zxid) === null,
  }));
  const why = arrows.every(({ isLost }) => isLost)
    ? 'A proposal asks the followers to log the write. This one reaches none of them, so it cannot get a quorum.'
    : 'A proposal asks each follower to add the write to its log, at the place that the leader has chosen.';
  const what = `${nameOf(leader)} proposes ${label} to ${listNames(sent.map(({ entry }) => entry.to).sort())}.`;
  return [
    { kind: 'proposal', frame: last.frame, focus: [nameOf(leader)], entryIndex: last.entryIndex, what, why, arrows },
  ];
}

/** One moment for each voter that makes the write durable. A follower's is told with its ACK. */
function copies(broadcast: Broadcast): Moment[] {
  const { run, zxid, label, leader, packets, when } = broadcast;
  const commitFrame = commitFrameOf(broadcast) ?? Number.POSITIVE_INFINITY;
  return clusterAt(run, run.frameAt(0)).voters.flatMap((voter): Moment[] => {
    const name = nameOf(voter);
    const durable = when((frame) => isDurable(frame, voter, zxid));
    const acks = packets(PacketType.ack)
      .filter(({ entry }) => entry.from === name && entry.zxid >= zxid)
      .slice(0, 1);
    const frame = voter.id === leader.id ? durable : acks[0]?.frame;
    if (frame === undefined || frame === null) return [];
    const holders = holdersOf(run, run.frameAt(frame), zxid);
    const moment = { frame, focus: [name], arrows: quorumArrows(run, acks), entryIndex: acks[0]?.entryIndex ?? -1 };
    if (durable === null || frame < durable) {
      const what = `${name} acknowledges ${label} without having it on disk.`;
      return [
        { ...moment, kind: 'early-ack', what, why: 'That is a bug: the leader counts a copy that may not last.' },
      ];
    }
    const what = `${name} has ${label} on disk${acks.length > 0 ? ', and acknowledges it' : ''}.`;
    if (frame >= commitFrame)
      return frame === commitFrame
        ? []
        : [{ ...moment, kind: 'late-copy', what, why: 'The commit did not wait for this server.' }];
    if (!clusterAt(run).isQuorum(holders))
      return [
        {
          ...moment,
          kind: 'first-copy',
          what,
          why: `${clusterAt(run).describeQuorum(holders)}, so the write could still be lost.`,
        },
      ];
    const why =
      acks.length > 0
        ? 'It sends this ACK only after the disk has finished, so its copy survives a power loss.'
        : "The leader's own copy counts like any other.";
    return [{ ...moment, kind: 'ack', what, why }];
  });
}

const commitFrameOf = ({ zxid, leader, when }: Broadcast): number | null =>
  when((frame) => cellOf(frame, leader, zxid)?.isCommitted === true);

function commit(broadcast: Broadcast): Moment[] {
  const { run, zxid, label, leader } = broadcast;
  const committed = commitFrameOf(broadcast);
  if (committed === null) return [];
  const { atMs } = run.frameAt(committed);
  const sent = sentAtOnce(broadcast, PacketType.commit).filter(({ entry }) => entry.atMs - atMs < 5);
  const frame = Math.max(committed, ...sent.map((packet) => packet.frame));
  const now = run.frameAt(frame);
  const holders = holdersOf(run, run.frameAt(committed), zxid);
  const copies = `${listMembers(holders) || 'No server'} ${holders.length > 1 ? 'have' : 'has'} it on disk`;
  return [
    {
      kind: 'commit',
      frame,
      focus: [nameOf(leader)],
      entryIndex: sent[0]?.entryIndex ?? -1,
      what: `${nameOf(leader)} commits ${label}.`,
      why: clusterAt(run).isQuorum(holders)
        ? `${copies}, and ${clusterAt(run).describeQuorum(holders)}.`
        : `${copies}. That is a bug: a commit must wait until a quorum has it.`,
      // A paused server gets the packet when it resumes, which may be after the run has ended.
      arrows: quorumArrows(run, sent).map((arrow) =>
        now.paused.includes(arrow.to) ? { ...arrow, isLost: isCut(now, arrow.from, arrow.to) } : arrow,
      ),
    },
  ];
}

/** One moment for each observer, when it applies the write. */
function informs({ run, zxid, label, leader, packets, when }: Broadcast): Moment[] {
  return packets(PacketType.inform).flatMap((packet): Moment[] => {
    const observer = memberAt(run.frameAt(packet.frame), packet.entry.to);
    if (packet.entry.zxid !== zxid || observer === undefined || !isObserver(run, observer)) return [];
    const frame = when((frame) => cellOf(frame, observer, zxid)?.isCommitted === true);
    if (frame === null || packet.entry.arrivedMs === null) return [];
    return [
      {
        kind: 'inform',
        frame,
        focus: [nameOf(observer)],
        entryIndex: packet.entryIndex,
        what: `${nameOf(leader)} informs ${nameOf(observer)} of ${label}, and ${nameOf(observer)} applies it.`,
        why: 'An observer learns of a write only after the commit, in a single packet. The leader never waits for it.',
        arrows: quorumArrows(run, [packet]),
      },
    ];
  });
}
