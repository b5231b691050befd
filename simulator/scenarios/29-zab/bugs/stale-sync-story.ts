/** The story of a deposed leader that answers `sync` by itself. */

import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { outcomeOf, pathOf } from '#simulator/player/story/ensemble/requests.js';
import { because, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { introduce, verdict } from '#simulator/scenarios/29-zab/bugs/bug-story.js';

export const staleSyncStory: StoryPlan<EnsembleRun> = {
  question: 'After a sync, does a read always see the latest write?',
  opening: introduce('w1 is a client of zoo1, and w2 of zoo3.', {
    bug: 'a leader answers sync without checking that it still has a quorum.',
    fix: 'in Zoowalk, a leader answers sync only after a quorum has answered its ping.',
  }),
  moments(run) {
    const [write, sync, read] = run.calls;
    return [
      ...only(faults(run), 'partition'),
      ...because(
        only(faults(run), 'restart'),
        'That is a coincidence, and it makes them look for a leader at once. zoo3 needs a timeout to notice the partition.',
      ),
      ...only(leadership(run), 'established', 'step-down'),
      ...outcomeOf(run, write),
      ...pathOf(run, sync),
      ...pathOf(run, read),
    ];
  },
  ending(run) {
    const [, sync, read] = run.calls;
    const error = sync?.end?.error ?? read?.end?.error;
    return {
      what: `After batch=8 had succeeded, ${error ? `w2 got ${error} instead of a value` : `w2 called sync and read ${read?.end?.value}`}.`,
      why: verdict(run, read?.end?.value === 'batch=7', {
        damage:
          'Only a quorum can confirm that a leader still leads. Apache ZooKeeper 3.9.5 skips this check, so sync does not rule out a stale read.',
        fix: "Zoowalk's leader does not answer without a quorum. An error is better than a stale value, because the client knows to try again.",
      }),
    };
  },
};
