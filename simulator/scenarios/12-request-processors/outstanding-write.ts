/** A scenario in which a create fails because of a node that is not visible to reads yet. */

import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { story } from '#simulator/scenarios/12-request-processors/outstanding-write-story.js';

const SYNC_MS = 40;
const SECOND_CREATE_DELAY_MS = 10;

export const outstandingWrite: ServerStory = {
  title: 'NodeExists for a node that is not visible yet',
  description:
    'An fsync takes 40 ms. w1 creates /payout/leader. 10 ms later, during the fsync, w2 creates the same node and w3 checks whether it exists.',
  clients: ['w1', 'w2', 'w3'],
  choices: { power: ['stays', 'fails'] },
  shows: { disk: true, log: true },
  async run({ zoo, choice, connect, wait, timeFsyncs, narrate }) {
    await zoo.start();
    const [w1, w2, w3] = await Promise.all(['w1', 'w2', 'w3'].map(connect));
    if (w1 === undefined || w2 === undefined || w3 === undefined) throw new Error('expected three workers');
    await w1.create('/payout');
    timeFsyncs();
    zoo.machine.disk.faults.syncMs = [SYNC_MS, SYNC_MS];
    const create = (client: typeof w1, name: string): Promise<string> =>
      client.create('/payout/leader', name, { mode: CreateMode.ephemeral }).then(
        () => 'created',
        (error: unknown) => (error instanceof KeeperException ? errorCodeName(error.code) : String(error)),
      );
    const first = create(w1, 'w1');
    await wait(SECOND_CREATE_DELAY_MS);
    const second = create(w2, 'w2');
    const seen = await w3.exists('/payout/leader');
    narrate('w3', seen === null ? 'sees no leader' : 'sees a leader');
    if (choice('power') === 'fails') {
      zoo.crash();
      // Gives the outage a frame of its own.
      await wait(0);
      await zoo.restart();
    }
    const results = [await first, await second];
    narrate('w1', results[0] ?? '');
    narrate('w2', results[1] ?? '');
    const after = await w3.exists('/payout/leader');
    return `w1: ${results[0]}, w2: ${results[1]}, w3 saw ${seen === null ? 'none' : 'one'}, then ${after === null ? 'none' : 'one'}`;
  },
  story,
};
