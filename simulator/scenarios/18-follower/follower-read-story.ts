/** The story of a read that races with a COMMIT. */

import { PacketType } from '#29-zab/quorum-packets.js';
import type { Call } from '#simulator/player/call-recorder.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { exchangeOf } from '#simulator/player/story/clients.js';
import { sceneWithTrees, together, withSlowCommits } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { valuesAt } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { pathOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { firstFrame, type Moment, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const followerReadStory: StoryPlan<EnsembleRun> = {
  question: 'Which reaches a follower first: the COMMIT of a write, or the next read?',
  opening:
    "w1 will write, and then w2 will read from the follower zoo1. A follower serves a write only after the leader's COMMIT says that a majority (a quorum) has it.",
  scene: sceneWithTrees,
  moments(run) {
    const [write, ...others] = run.calls;
    const path = pathOf(run, write);
    const hasFailed = others.some(({ end }) => end?.error);
    const moments = [
      ...only(faults(run), 'partition'),
      ...together(run, ...only(path, 'request', 'proposal')),
      ...only(path, 'commit', 'result', 'error'),
      ...applied(run),
      ...only(leadership(run), 'looking'),
      ...(hasFailed ? others.slice(0, 1) : others).flatMap((call) =>
        call.method === 'sync' ? pathOf(run, call) : answer(run, call),
      ),
    ];
    return withSlowCommits(run, moments, 'zoo1');
  },
  ending({ calls }) {
    const { error, value } = calls.at(-1)?.end ?? {};
    const hasSynced = calls.some(({ method }) => method === 'sync');
    const what = `After batch=8 had succeeded, w2 ${error ? `got ${error} instead of a value` : `read ${value}`}.`;
    if (error)
      return {
        what,
        why: 'A sync needs an answer from the leader. Without one, the read behind it fails instead of returning old data.',
      };
    if (value !== 'batch=8')
      return {
        what,
        why: "A follower answers from whatever it has applied so far, so a read can miss another client's write.",
      };
    return {
      what,
      why: hasSynced
        ? "The read waited behind the sync, whose answer cannot overtake the leader's earlier COMMITs."
        : 'The COMMIT won the race this time, but nothing guarantees that. Another seed can give a stale read.',
    };
  },
};

/** A stale read is told when zoo1 answers it, because the COMMIT can arrive while the reply is on its way. */
function answer(run: EnsembleRun, read: Call): Moment[] {
  const { reply } = exchangeOf(run, read);
  return pathOf(run, read).map((moment) =>
    reply !== undefined && moment.kind === 'stale-read'
      ? { ...moment, frame: reply.frame, what: `${reply.entry.from} answers the read of w2 with ${read.end?.value}.` }
      : moment,
  );
}

function applied(run: EnsembleRun): Moment[] {
  const [write] = run.calls;
  const zxid = write && zxidOf(run, write);
  const commit = quorumPackets(run, PacketType.commit).find(({ entry }) => entry.to === 'zoo1' && entry.zxid === zxid);
  const frame = firstFrame(run, (frame) => valuesAt(frame).get('zoo1') === 'batch=8');
  if (commit === undefined || commit.entry.arrivedMs === null || frame === null || frame < commit.frame) return [];
  return [
    {
      kind: 'applied',
      frame,
      focus: ['zoo1'],
      entryIndex: commit.entryIndex,
      what: 'The COMMIT has reached zoo1, which applies batch=8 to its data.',
      why: 'Only the reads that zoo1 answers from now on can see the write.',
      arrows: quorumArrows(run, [commit]),
    },
  ];
}
