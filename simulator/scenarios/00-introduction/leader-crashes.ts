/** A scenario in which the leader crashes and the server detects it through session expiration. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { formatDuration } from '#simulator/player/captions/phrases.js';
import { because, only } from '#simulator/player/story/moment.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import { LEADER, leaderPicture, takesLead, watchesLeader } from '#simulator/player/story/standalone/leader-znode.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { after, answerTo, callsTo, notifications } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';
import { sessionEnds } from '#simulator/player/story/standalone/sessions.js';
import { watchDeletion } from '#simulator/scenarios/00-introduction/watch-deletion.js';

export const leaderCrashes: ServerStory = {
  title: 'The leader crashes',
  description:
    'w1 is the leader and w2 watches its znode. w1 is partitioned from the network and then loses power. The server gets no signal, so it waits for the session of w1 to expire.',
  clients: ['w1', 'w2'],
  tailMs: 50,
  async run({ zoo, connect, wait, narrate }) {
    await zoo.start();
    const [w1, w2] = await Promise.all([connect('w1'), connect('w2')]);
    await w1.create('/payout');
    await w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral });
    const leaderDeleted = watchDeletion(zoo, w2, LEADER);
    await wait(20);
    // Partition first, so that no connection reset reveals the crash to the server.
    zoo.simulation.network.partition('w1', 'server');
    zoo.simulation.machine('w1').crash();
    const crashedMs = zoo.simulation.nowMs;
    const notifiedMs = await leaderDeleted;
    narrate('w2', 'is notified that the leader znode was deleted, and takes over');
    await w2.create('/payout/leader', 'w2', { mode: CreateMode.ephemeral });
    return `w2 was notified ${((notifiedMs - crashedMs) / 1000).toFixed(1)} s after the crash`;
  },
  story: {
    question: 'The worker that runs the payout dies without a word. How does another one find out?',
    opening:
      "The workers w1 and w2 each have a session, the server's record of one client. Their rule: the one that creates the znode /payout/leader runs the payout.",
    start: after('create', '/payout'),
    scene: sceneOf(leaderPicture('w1')),
    moments: (run) => [
      ...takesLead(run),
      ...watchesLeader(run),
      ...faults(run),
      ...sessionEnds(run),
      ...because(
        notifications(run),
        'A client never has to monitor another client. It only watches a znode, and the server does the rest.',
      ),
      ...answerTo(run, callsTo(run, 'create', LEADER)[1], {
        OK: {
          what: `w2 creates ${LEADER}, and is the new leader.`,
          why: 'The path is free again, so the same rule picks the next leader.',
        },
      }),
    ],
    ending(run) {
      const crash = only(faults(run), 'crash').find(({ focus }) => focus.includes('w1'));
      const takeover = callsTo(run, 'create', LEADER)[1]?.end;
      const delayMs = run.frameAt(takeover?.frame ?? -1).atMs - run.frameAt(crash?.frame ?? -1).atMs;
      return {
        what: `w2 became the leader ${formatDuration(delayMs)} after w1 had lost power.`,
        why: 'ZooKeeper detects a crash only by silence. A shorter session timeout means a faster takeover, but more false alarms.',
      };
    },
  },
};
