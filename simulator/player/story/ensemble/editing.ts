/** Helps a story's plan to shorten and reword the moments of an ensemble, and to adapt its cards. */
import { PacketType } from '#29-zab/quorum-packets.js';
import type { EnsembleRun, MemberFrame } from '#simulator/player/ensemble-run.js';
import { isCommitted, memberAt, nameOf, valuesAt } from '#simulator/player/story/ensemble/members.js';
import { arrowsUnderWay, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { ensembleScene } from '#simulator/player/story/ensemble/scene.js';
import { condense, type Moment } from '#simulator/player/story/moment.js';
import type { Card, Row, Scene } from '#simulator/player/story/story.js';

/** Tells the moments in one step, unless the reader has acted before the last one, and so may have come between them. */
export function together(run: EnsembleRun, ...parts: readonly (Moment | undefined)[]): Moment[] {
  const moments = parts.flatMap((moment) => moment ?? []).sort((a, b) => a.frame - b.frame);
  if (run.actionFrames.some((frame) => frame < (moments.at(-1)?.frame ?? 0))) return moments;
  return condense(moments).map((moment) => ({ ...moment, focus: [...new Set(moments.flatMap(({ focus }) => focus))] }));
}

/** Draws the COMMITs for this follower short of it, in every step until they arrive. */
export function withSlowCommits(run: EnsembleRun, moments: readonly Moment[], follower: string): Moment[] {
  const commits = quorumPackets(run, PacketType.commit).filter(({ entry }) => entry.to === follower);
  return moments.map((moment) => {
    const delayed = arrowsUnderWay(run, commits, moment.frame).map((arrow) => ({ ...arrow, label: 'slow COMMIT' }));
    return { ...moment, arrows: [...(moment.arrows ?? []), ...delayed] };
  });
}

/** The usual picture, with changes to the servers' cards. */
export function withServerCards(
  run: EnsembleRun,
  index: number,
  change: (card: Card, member: MemberFrame) => Partial<Card>,
): Scene {
  const { cards, links } = ensembleScene(run, index);
  const changed = cards.map((card) => {
    const member = memberAt(run.frameAt(index), card.name);
    return member ? { ...card, ...change(card, member) } : card;
  });
  return { cards: changed, links };
}

/** Shows, below each log, the value that a read from that server would return. */
export function sceneWithTrees(run: EnsembleRun, index: number): Scene {
  const frame = run.frameAt(index);
  const values = valuesAt(frame);
  const latest = frame.logs.rows
    .flatMap(({ zxid }) => (isCommitted(frame, zxid) ? run.labelOf(zxid) : []))
    .findLast((label) => label.includes('='));
  return withServerCards(run, index, ({ rows }, member) => {
    const value = values.get(nameOf(member));
    const isStale = value !== undefined && value !== latest;
    const tree: Row = { key: 'tree', text: 'serves', note: value ?? 'nothing', tone: isStale ? 'bad' : 'plain' };
    return { heading: 'log and tree', rows: [...rows.slice(-3), tree] };
  });
}
