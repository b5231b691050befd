/** The story of a follower that logs a proposal and never applies it. */

import { PacketType } from '#29-zab/quorum-packets.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { sceneWithTrees, together } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { describeValues, logOf, nameOf, valuesAt } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { pathOf } from '#simulator/player/story/ensemble/requests.js';
import { because, type Moment, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { introduce, lastFrame, verdict } from '#simulator/scenarios/29-zab/bugs/bug-story.js';

export const unappliedProposalStory: StoryPlan<EnsembleRun> = {
  question: 'Can servers with the same log return different data?',
  opening: introduce('Each server logs writes, and serves reads from a tree.', {
    bug: 'a follower that loses its leader never applies its last proposals.',
    fix: 'a follower that loses its leader applies its last proposals.',
  }),
  scene: sceneWithTrees,
  moments(run) {
    const path = pathOf(run, run.calls[0]);
    return [
      ...together(run, ...only(path, 'request', 'proposal')),
      ...because(
        // The reset that follows destroys the ACK, which does not matter here.
        only(path, 'ack', 'first-copy')
          .filter(({ focus }) => focus.includes('zoo1'))
          .map((moment) => ({ ...moment, what: 'zoo1 has batch=8 on disk.', arrows: [] })),
        'Logging a write does not change the tree. A follower applies the write when the COMMIT arrives.',
      ),
      ...because(
        only(faults(run), 'partition').slice(0, 1),
        'A server that is cut off from its leader misses every COMMIT from now on.',
      ),
      ...together(run, ...only(path, 'commit', 'result', 'error')),
      ...emptyDiff(run),
      ...only(leadership(run), 'rejoined')
        .filter(({ focus }) => focus.includes('zoo1'))
        .map((moment) => explainTree(run, moment)),
    ];
  },
  ending(run) {
    const frame = lastFrame(run);
    const haveSameLog = new Set(frame.servers.map((member) => logOf(frame, member).join())).size === 1;
    return {
      what: `The logs ${haveSameLog ? 'are the same' : 'differ'}. In the trees, ${describeValues(frame)}.`,
      why: verdict(run, new Set(valuesAt(frame).values()).size > 1, {
        damage: "Synchronization compares only the logs. A server's tree must reflect its whole log before it rejoins.",
        fix: 'zoo1 applied the rest of its log before it rejoined, just as it would after a restart.',
      }),
    };
  },
};

function emptyDiff(run: EnsembleRun): Moment[] {
  const diff = quorumPackets(run, PacketType.diff).find(({ entry }) => entry.to === 'zoo1');
  if (diff === undefined) return [];
  const frame = run.frameAt(diff.frame);
  const leader = frame.servers.find((member) => nameOf(member) === diff.entry.from);
  if (leader === undefined || logOf(frame, leader).join() !== logOf(frame, { id: 1 }).join()) return [];
  const report = quorumPackets(run, PacketType.ackEpoch).filter(
    ({ entry, frame }) => entry.from === 'zoo1' && frame <= diff.frame,
  );
  return [
    {
      kind: 'empty-diff',
      frame: diff.frame,
      focus: ['zoo1'],
      entryIndex: diff.entryIndex,
      what: `zoo1 reconnects. Its log matches that of ${diff.entry.from}, which sends an empty DIFF.`,
      why: 'A DIFF holds the writes that a log lacks. The leader never repeats the COMMIT of a write that the log already has.',
      arrows: quorumArrows(run, [...report.slice(-1), diff]),
    },
  ];
}

function explainTree(run: EnsembleRun, moment: Moment): Moment {
  const frame = run.frameAt(moment.frame);
  const last = logOf(frame, { id: 1 })
    .map((zxid) => run.labelOf(zxid))
    .findLast((label) => label.includes('='));
  const value = valuesAt(frame).get('zoo1');
  if (value === undefined || last === undefined) return moment;
  return {
    ...moment,
    why: `Its log ends with ${last}, ${value === last ? 'and' : 'but'} its tree has ${value}.${value === last ? '' : ' That is the bug: it should have applied its whole log first.'}`,
  };
}
