/** The story of a follower that persists `currentEpoch` before the history. */

import { PacketType } from '#29-zab/quorum-packets.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { together, withServerCards } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { describeValues, epochAt, logOf, valuesAt } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { outcomeOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { because, except, type Moment, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { introduce, lastFrame, verdict } from '#simulator/scenarios/29-zab/bugs/bug-story.js';

export const earlyEpochStory: StoryPlan<EnsembleRun> = {
  question: 'Can a server that lacks a committed write win an election?',
  opening: introduce(
    "An epoch is one leader's numbered term. A server's currentEpoch says whose log (history) it has copied.",
    {
      bug: 'a follower saves the new epoch first, and the history afterward.',
      fix: 'a follower saves the history first, and the new epoch afterward.',
    },
  ),
  scene: (run, index) =>
    withServerCards(run, index, ({ rows }, member) => {
      const note = String(epochAt(run.frameAt(index), member));
      return { rows: [...rows.slice(-3), { key: 'epoch', text: 'currentEpoch', note, tone: 'plain' }] };
    }),
  moments(run) {
    const [restarts, elections] = [only(faults(run), 'restart'), only(leadership(run), 'elected')];
    return [
      ...only(faults(run), 'crash'),
      ...outcomeOf(run, run.calls[0]),
      ...together(
        run,
        restarts[0],
        ...because(
          elections.slice(0, 1),
          'A leader that is left without a majority (a quorum) steps down. Even if it wins again, it has to start a new epoch.',
        ),
      ),
      ...newEpoch(run),
      ...together(
        run,
        restarts[1],
        ...because(
          elections.slice(1, 2),
          'Votes compare currentEpoch first. The logs matter only if the epochs are equal.',
        ),
      ),
      ...because(
        except(synchronizations(run), 'diverged'),
        'The winner starts the next epoch, and every follower must match its log. TRUNC tells a follower to cut off what the leader lacks.',
        ({ kind }) => kind === 'truncated',
      ),
    ];
  },
  ending(run) {
    const isLost = [...valuesAt(lastFrame(run)).values()].includes('batch=7');
    return {
      what: `w1 was told that batch=8 had succeeded. Now ${describeValues(lastFrame(run))}.`,
      why: verdict(run, isLost, {
        damage:
          'An acknowledged write is gone. Elections trust currentEpoch, so a server must save it after the history that it stands for.',
        fix: 'zoo1 never claimed a history that it did not have, so the server with the write won the election.',
      }),
    };
  },
};

/** The state of zoo1 while its first DIFF is on the way. */
function newEpoch(run: EnsembleRun): Moment[] {
  const diff = quorumPackets(run, PacketType.diff).find(({ entry }) => entry.to === 'zoo1');
  const [write] = run.calls;
  const zxid = write && zxidOf(run, write);
  if (diff === undefined || !zxid) return [];
  const frame = run.frameAt(diff.frame);
  const { currentEpoch, acceptedEpoch } = frame.logs.servers[0] ?? {};
  if (logOf(frame, { id: 1 }).includes(zxid)) return [];
  const handshake = quorumPackets(run, PacketType.leaderInfo, PacketType.ackEpoch).filter(
    ({ entry, frame }) => frame <= diff.frame && [entry.from, entry.to].includes('zoo1'),
  );
  const isEarly = currentEpoch === acceptedEpoch;
  return [
    {
      kind: 'new-epoch',
      frame: diff.frame,
      focus: ['zoo1'],
      entryIndex: handshake.at(-1)?.entryIndex ?? -1,
      what: `zoo1 accepts epoch ${acceptedEpoch} from ${diff.entry.from}, ${isEarly ? 'and its currentEpoch is already' : 'but its currentEpoch is still'} ${currentEpoch}.`,
      why: isEarly
        ? 'That is the bug: zoo1 now claims to have the history of that epoch, although batch=8 has not reached it yet.'
        : 'batch=8 has not reached zoo1 yet, so it does not claim to have the history of the new epoch.',
      arrows: quorumArrows(run, handshake.slice(-2)),
    },
  ];
}
