/** The story of a follower that acknowledges NEWLEADER before its fsync. */

import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { together } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { cellOf, describeValues, valuesAt } from '#simulator/player/story/ensemble/members.js';
import { outcomeOf, pathOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { because, except, type Moment, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { introduce, lastFrame, verdict } from '#simulator/scenarios/29-zab/bugs/bug-story.js';

export const earlyAckStory: StoryPlan<EnsembleRun> = {
  question: 'Can a write disappear after a client has read it?',
  opening: introduce(
    'A write is committed, or final, once a majority (a quorum) has it on disk. The disk of zoo1 is slow.',
    {
      bug: "a follower confirms (ACKs) a new leader's log before it has saved it.",
      fix: "a follower confirms (ACKs) a new leader's log only once it has saved it.",
    },
  ),
  moments(run) {
    const [write, read] = run.calls;
    const [restarts, changes] = [only(faults(run), 'restart'), leadership(run)];
    const [firstTerm, secondTerm] = only(changes, 'established');
    const synchronized = synchronizations(run).slice(0, 1);
    const [served] = outcomeOf(run, read);
    return [
      ...only(faults(run), 'crash').map((crash) => explainCrash(run, crash)),
      ...together(run, ...only(pathOf(run, write), 'request', 'first-copy')),
      ...only(changes, 'step-down'),
      ...together(run, restarts[0], only(changes, 'elected')[0]),
      ...except(synchronized, 'caught-up'),
      ...because(
        only(synchronized, 'caught-up'),
        'The ACK waits for the fsync, however slow the disk is, so a power loss cannot erase this copy.',
      ),
      // The commit of the leader's history explains why the read returns the write.
      ...together(run, firstTerm, served).map((moment) =>
        run.actionFrames.length === 0 && firstTerm ? { ...moment, why: firstTerm.why } : moment,
      ),
      ...together(run, restarts[1], secondTerm),
    ];
  },
  ending(run) {
    const value = run.calls[1]?.end?.value;
    const isLost = [...valuesAt(lastFrame(run)).values()].some((current) => current !== value);
    return {
      what: `w1 read ${value}. Now ${describeValues(lastFrame(run))}.`,
      why: verdict(run, isLost, {
        damage:
          'A committed write is gone. When zoo3 returns, it must drop its copy to match the new leader. So an ACK must wait until the copy is on disk.',
        fix: 'The leader served the write only once a quorum had it on disk, so the next quorum had it too.',
      }),
    };
  },
};

/** Says what a power loss does to zoo1's copy of the write, if it has one. */
function explainCrash(run: EnsembleRun, crash: Moment): Moment {
  const [write] = run.calls;
  const zxid = write && zxidOf(run, write);
  if (!zxid || !crash.focus.includes('zoo1')) return crash;
  const [before, after] = [crash.frame - 1, crash.frame].map(
    (index) => cellOf(run.frameAt(index), { id: 1 }, zxid)?.storage,
  );
  if (before === 'pending' && after === 'discarded')
    return { ...crash, why: 'zoo1 had batch=8 only in memory, so its copy is gone.' };
  return after === 'durable' ? { ...crash, why: 'zoo1 has batch=8 on disk, so its copy survives.' } : crash;
}
