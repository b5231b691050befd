/** The story of a write that is logged but not yet applied. */
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import { LEADER } from '#simulator/player/story/standalone/leader-znode.js';
import { appended, withLogRow } from '#simulator/player/story/standalone/log.js';
import { after, answerTo, callsTo, replyTo, requestOf } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const story: StoryPlan<ScenarioRun> = {
  question: 'A write is waiting for the disk. What do other clients see in the meantime?',
  opening:
    'w1, w2 and w3 are clients of a server whose disk is slow: saving to it (an fsync) takes 40 ms. w1 and w2 both want to create the record /payout/leader, whose owner leads them.',
  start: after('create', '/payout'),
  scene: sceneOf({
    ...withLogRow('create leader'),
    status({ call }) {
      if (call?.path !== LEADER) return undefined;
      return call.method === 'create'
        ? { state: 'leader', status: 'leader' }
        : { state: 'normal', status: call.end?.value === 'exists' ? 'sees a leader' : 'sees no leader' };
    },
  }),
  moments(run) {
    const creates = callsTo(run, 'create', LEADER);
    const [early, late] = callsTo(run, 'exists', LEADER);
    const replies = creates.flatMap((call) =>
      replyTo(run, call, {
        OK: {
          what: `The fsync has completed, so the server applies the create and tells ${call.client}.`,
          why: 'Only a durable write enters the tree, where reads can see it.',
        },
        NodeExists: {
          what: `Only now does ${call.client} get its answer: NodeExists.`,
          why: 'The error waited behind the create that caused it. No client hears of a write that a power loss could still undo.',
        },
      }),
    );
    return [
      ...requestOf(run, creates[0], {
        why: 'A write passes through three stages: the server validates it, logs it, and applies it to the tree: the data that reads see.',
      }),
      ...appended(run, 'create leader', (isDurable) => ({
        what: `The server appends the create to its log, and ${isDurable ? 'fsyncs it' : 'starts an fsync'}.`,
        why: 'Until the fsync completes, the write is outstanding: accepted, but not yet in the tree.',
      })),
      ...requestOf(run, creates[1], {
        why: 'The server checks a write against the outstanding ones too, so two creates of one path cannot both pass. It holds back the refusal until the first create is on disk.',
      }),
      ...answerTo(run, early, {
        OK: {
          why: 'Reads see only the tree, never an unsaved write. This simulated server answers at once, while a real single ZooKeeper server would delay the read.',
        },
      }),
      ...faults(run),
      ...replies,
      ...answerTo(run, late, {
        OK: {
          what: `w3 looks again, and finds that ${LEADER} ${late?.end?.value}.`,
          why: 'Whatever a read returns is durable, so no crash can take it back.',
        },
      }),
    ];
  },
  ending(run) {
    const [first, second] = callsTo(run, 'create', LEADER).map(({ end }) => end?.error ?? 'OK');
    const [early, late] = callsTo(run, 'exists', LEADER).map(({ end }) =>
      end?.value === 'exists' ? 'a leader' : 'no leader',
    );
    return {
      what: `w1 got ${first}, and w2 got ${second}. w3 saw ${early} at first, and ${late} in the end.`,
      why: 'An outstanding write blocks conflicting writes, but reads do not see it. Even an error waits until the write that caused it is on disk.',
    };
  },
};
