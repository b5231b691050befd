/**
 * A scenario in which a client is partitioned from the server. Its session survives only if it reconnects before the
 * timeout.
 */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { except } from '#simulator/player/story/moment.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import { finalOwner, LEADER, leaderPicture, takesLead } from '#simulator/player/story/standalone/leader-znode.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { after } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';
import { connectionChanges, sessionEnds } from '#simulator/player/story/standalone/sessions.js';

const PARTITION_START_MS = 10_000;
const AFTER_HEAL_MS = 4000;

export const sessionOutlivesConnection: ServerStory = {
  title: 'A session outlives its connection',
  description:
    'The session timeout is 6 s and a tick is 2 s. w1 is the leader. At 10 s its connection breaks, and it is partitioned from the server for a while.',
  clients: ['w1', 'w2'],
  choices: { 'partition for': ['2 s', '5 s', '9 s'] },
  config: () => ({ tickTimeMs: 2000 }),
  sessionTimeoutMs: 6000,
  async run({ zoo, choice, connect, wait, narrate }) {
    await zoo.start();
    const [w1] = await Promise.all(['w1', 'w2'].map(connect));
    if (w1 === undefined) throw new Error('expected two workers');
    w1.setDefaultWatcher(({ type, state }) => {
      if (type === 'None') narrate('w1', `state: ${state}`);
    });
    await w1.create('/payout');
    await w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral });
    await wait(PARTITION_START_MS - zoo.simulation.nowMs);
    const { network } = zoo.simulation;
    network.breakConnections('w1', 'server');
    network.partition('w1', 'server');
    await wait(Number.parseInt(choice('partition for'), 10) * 1000);
    network.heal('w1', 'server');
    await wait(AFTER_HEAL_MS);
    const hasLeader = zoo.server?.tree.get('/payout/leader') !== undefined;
    return `w1: ${w1.state}; /payout/leader is ${hasLeader ? 'there' : 'gone'}`;
  },
  story: {
    question: "The leader's connection breaks. Does it lose its place as the leader?",
    opening:
      'w1 and w2 are workers. Each has a session with the server, which ends after 6 s without contact. The worker that holds /payout/leader leads.',
    start: after('create', '/payout'),
    scene: sceneOf(leaderPicture('w1')),
    moments: (run) => [
      ...takesLead(run),
      ...faults(run),
      ...sessionEnds(run),
      ...except(connectionChanges(run), 'connected'),
    ],
    ending(run) {
      if (finalOwner(run) !== 'w1')
        return {
          what: `w1 no longer holds ${LEADER}.`,
          why: 'A session survives a broken connection, but not a silence longer than its timeout. Its ephemeral znodes end with it.',
        };
      const isBack = run.frames.at(-1)?.clientStates.w1 === 'SyncConnected';
      return {
        what: `w1 ${isBack ? 'is connected again' : 'is not back yet'}, and still holds ${LEADER}.`,
        why: 'An ephemeral znode belongs to the session, not to the connection. An outage well within the timeout does not cause a change of leader.',
      };
    },
  },
};
