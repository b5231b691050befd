/** A scenario in which the server loses power right after it acknowledges a write. */

import type { Call } from '#simulator/player/call-recorder.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { because, condense, type Moment } from '#simulator/player/story/moment.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import { appended, withLogRow } from '#simulator/player/story/standalone/log.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { after, answerTo, callsTo, replyTo, requestOf } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';

const CONFIG = '/payout/config';

export const crashLosesUnsyncedWrite: ServerStory = {
  title: 'Power loss after an acknowledged write',
  description:
    'w1 creates /payout/config and receives the reply. The server loses power and restarts, and w2 checks whether the znode exists.',
  clients: ['w1', 'w2'],
  serverLabel: 'zk',
  choices: { forceSync: ['no', 'yes'] },
  config: (choice) => ({ forceSync: choice('forceSync') === 'yes' }),
  shows: { disk: true, log: true },
  async run({ zoo, connect, wait, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=100');
    narrate('w1', 'receives the reply: /payout/config was created');
    zoo.crash();
    // Gives the outage a frame of its own.
    await wait(0);
    await zoo.restart();
    const w2 = await connect('w2');
    const nodeExists = (await w2.exists('/payout/config')) !== null;
    narrate('w2', nodeExists ? '/payout/config exists' : '/payout/config was lost');
    return nodeExists ? '/payout/config exists' : '/payout/config was lost';
  },
  story: {
    question: 'The server has said OK to a write, and then loses power. Is the write still there?',
    opening: (run) =>
      `w1 and w2 are clients of the server zk. With the setting forceSync=${run.choice('forceSync')}, zk ${run.choice('forceSync') === 'yes' ? 'waits' : 'does not wait'} for a write to reach its disk before it replies.`,
    start: after('create', '/payout'),
    scene: sceneOf({
      ...withLogRow('batch=100'),
      status({ call }) {
        if (call?.path !== CONFIG) return undefined;
        if (call.method === 'create') return { state: 'succeeded', status: 'OK' };
        return call.end?.value === 'exists'
          ? { state: 'succeeded', status: 'finds it' }
          : { state: 'failed', status: 'finds nothing' };
      },
    }),
    moments(run) {
      const [create] = callsTo(run, 'create', CONFIG);
      return [
        ...requestOf(run, create, {
          what: 'w1 asks the server to create a record (a znode) that holds batch=100.',
          why: 'The server keeps its znodes in memory. To survive a restart, each write must also go into a log file.',
        }),
        ...logAndReply(run, create),
        ...faults(run),
        ...answerTo(run, callsTo(run, 'exists', CONFIG)[0], {
          OK: {
            why: 'After a restart, the server knows only what it has found on its disk. Any earlier write that had not reached the disk is gone too.',
          },
        }),
      ];
    },
    ending(run) {
      if (callsTo(run, 'exists', CONFIG)[0]?.end?.value !== 'exists')
        return {
          what: 'w1 was told OK, but its znode is gone.',
          why: 'A write is durable only after an fsync. That is why ZooKeeper, by default, waits for the fsync before it replies.',
        };
      return {
        what: 'w1 was told OK, and its write has survived.',
        why:
          run.choice('forceSync') === 'yes'
            ? 'The server replied only after the fsync, so the write was durable. This is the default.'
            : 'That was luck: without an fsync, the data may or may not have reached the disk. Try another seed.',
      };
    },
  },
};

/** The server usually does both at the same instant, which is then one step. */
function logAndReply(run: ScenarioRun, create: Call | undefined): Moment[] {
  const logging = appended(run, 'batch=100', (isDurable) =>
    isDurable
      ? {
          what: 'The server appends the write to its log, and calls fsync.',
          why: 'An fsync returns only when the data is on the disk itself, where it survives a power loss.',
        }
      : {
          what: 'The server appends the write to its log, but it is not on disk yet.',
          why: "Until an fsync forces it to disk, data that is written to a file may be only in the operating system's memory.",
        },
  );
  const reply = replyTo(run, create, { OK: { what: 'w1 is told OK.', why: 'From now on, w1 relies on the write.' } });
  const isAtOnce = logging[0] !== undefined && logging[0].frame === reply[0]?.frame;
  return isAtOnce ? because(condense([...logging, ...reply]), logging[0]?.why ?? '') : [...logging, ...reply];
}
