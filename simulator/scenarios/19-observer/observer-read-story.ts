/** The story of a write and a read in an ensemble with an observer. */
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { together } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { pathOf } from '#simulator/player/story/ensemble/requests.js';
import { because, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const observerReadStory: StoryPlan<EnsembleRun> = {
  question: 'What can a server do if it has no vote?',
  opening:
    'zoo1, zoo2 and zoo3 are voters: a write is final once a majority of them (a quorum) confirms it with an ACK. zoo4 is an observer. w1 will write, and w2 will read.',
  moments(run) {
    const [write, sync, read] = run.calls;
    const path = pathOf(run, write);
    return [
      ...because(
        only(faults(run), 'crash'),
        'An observer is part of no quorum, so its loss cannot stop writes.',
        ({ focus }) => focus.join() === 'zoo4',
      ),
      ...because(
        together(run, ...only(path, 'request', 'proposal')),
        'Only voters get proposals, because only their ACKs count toward a quorum.',
      ),
      ...only(path, 'ack').slice(0, 1),
      ...because(
        together(run, ...only(path, 'commit', 'result')),
        'A commit needs two of the three voters, however many observers there are.',
        ({ kind }) => kind === 'result',
      ),
      ...only(path, 'inform', 'error'),
      ...only(leadership(run), 'step-down', 'looking'),
      ...because(
        because(
          together(run, ...pathOf(run, sync)),
          'w2 cannot know whether zoo4 is behind, so it first asks zoo4 to catch up with the leader (a sync), even if nothing is missing.',
          ({ kind }) => kind === 'result',
        ),
        'To serve this client, the observer must be running and must have a leader.',
        ({ kind }) => kind === 'error',
      ),
      ...pathOf(run, read),
    ];
  },
  ending({ calls: [write, , read] }) {
    const [isWritten, isRead] = [write?.end?.error === null, read?.end?.error === null];
    const what = `The write of w1 ${isWritten ? 'succeeded' : 'got no reply'}, and w2 ${isRead ? `read ${read?.end?.value}` : 'could not read'}.`;
    if (!isWritten)
      return {
        what,
        why: 'An observer cannot stand in for a voter. Without a quorum of voters there is no leader, and even reads stop.',
      };
    return {
      what,
      why: isRead
        ? 'So a server without a vote can keep a copy and answer reads. No commit waits for it, and it cannot replace a voter that fails.'
        : 'Losing an observer affects only its own clients, which have to move to another server.',
    };
  },
};
