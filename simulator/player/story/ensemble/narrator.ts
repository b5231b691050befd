/** Tells the runs of an ensemble. */

import { captionEntry } from '#simulator/player/captions/captions.js';
import { byCount } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';
import { interruptedCalls, narration, readerCalls, resultOf } from '#simulator/player/story/clients.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import {
  describeQuorum,
  isQuorum,
  largestGroup,
  leadersAt,
  listMembers,
  nameOf,
  reachOf,
  voterCount,
} from '#simulator/player/story/ensemble/members.js';
import { pathOf } from '#simulator/player/story/ensemble/requests.js';
import { ensembleScene } from '#simulator/player/story/ensemble/scene.js';
import { expiries, isSingle, recoveries } from '#simulator/player/story/ensemble/single-server.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { entriesOf, except, type Moment } from '#simulator/player/story/moment.js';
import { isMajority, NO_SERVER, withoutLeader } from '#simulator/player/story/quorum.js';
import type { FinalState, Narrator, StoryPlan } from '#simulator/player/story/tell-story.js';

/** A scenario with the plan of its story. */
export interface EnsembleStory extends EnsembleScenario {
  readonly story: StoryPlan<EnsembleRun>;
}

export const ensembleNarrator: Narrator<EnsembleRun> = {
  scene: ensembleScene,
  narration,
  upsets: (run) => [
    ...faults(run),
    ...readerCalls(run).flatMap((call) =>
      isSingle(run) ? resultOf(run, call) : except(pathOf(run, call), 'first-copy', 'late-copy'),
    ),
    ...interruptedCalls(run).flatMap((call) => resultOf(run, call)),
    ...(isSingle(run) ? [...recoveries(run), ...expiries(run)] : leadership(run)),
    ...except(synchronizations(run), 'diverged'),
    ...firstLoggedBug(run),
  ],
  finalState,
};

function firstLoggedBug(run: EnsembleRun): Moment[] {
  return entriesOf(run, 'log')
    .slice(0, 1)
    .map(({ entry, entryIndex, frame }) => {
      return { kind: 'failure', frame, entryIndex, focus: [entry.machine], what: captionEntry(entry), why: '' };
    });
}

function finalState(run: EnsembleRun): FinalState {
  const frame = run.frameAt(run.frames.length - 1);
  const group = largestGroup(run, frame);
  const leaders = leadersAt(frame);
  const leader = leaders.find((member) =>
    isQuorum(
      run,
      reachOf(run, frame, member).filter((voter) => voter.leader === member.id),
    ),
  );
  if (group.length === 0) return NO_SERVER;
  if (isSingle(run)) {
    const what = `zoo1 ${leader ? 'is serving' : 'is running, but does not serve'} clients.`;
    return {
      what,
      why: 'With a single server, the service is available only while that server is.',
      isTrouble: !leader,
    };
  }
  if (leader === undefined) {
    const stranded =
      leaders.length === 0
        ? null
        : `${listMembers(leaders)} still ${byCount(leaders, 'acts', 'act')} as the leader, but cannot commit.`;
    const state = withoutLeader(group.length, voterCount(run), stranded);
    // A scenario's servers can demand more than a majority.
    const needsMore = isMajority(group.length, voterCount(run)) && !isQuorum(run, group);
    return needsMore ? { ...state, why: `${describeQuorum(run, group)}.` } : state;
  }
  const reach = reachOf(run, frame, leader).filter((voter) => voter.leader === leader.id);
  const down = frame.servers.filter(({ state }) => state === 'down');
  const absent = frame.servers.filter((member) => member.state !== 'down' && member.leader !== leader.id);
  const clauses = [
    `${nameOf(leader)} leads`,
    ...(down.length > 0 ? [`${listMembers(down)} ${byCount(down, 'is', 'are')} down`] : []),
    ...(absent.length > 0 ? [`${listMembers(absent)} ${byCount(absent, 'does', 'do')} not follow it`] : []),
  ];
  return {
    what: `${clauses.join(', and ')}.`,
    why: `${describeQuorum(run, reach)}, so the ensemble accepts writes.`,
    isTrouble: false,
  };
}
