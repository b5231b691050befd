/** Scenario: a node is created, but the reply never reaches the client. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import type { NarratedStep } from '#simulator/player/scenario.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { lostReplyStory } from '#simulator/scenarios/13-curator/lost-reply-story.js';

const ORDER_PREFIX = '/payout/order-17-';
const OPTIONS = { mode: CreateMode.persistentSequential };
const GIVES_UP: NarratedStep = {
  what: 'w1 gives up on its connection, and its create ends in ConnectionLoss.',
  why: 'w1 cannot tell whether the request or only the reply was lost.',
  status: 'outcome unknown',
  state: 'waiting',
  arrows: [],
};

export const lostReply: EnsembleStory = {
  title: 'A lost reply',
  description:
    'w1 adds order 17 to the payout as a sequential node. A one-way partition drops everything that the server sends to w1, until w1 times out and disconnects.',
  clients: { w1: 1 },
  servers: 1,
  choices: { w1: ['uses protectedCreate', 'retries blindly'] },
  sessionTimeoutMs: 6000,
  async run({ zoo, choice, client, wait, narrate }) {
    const { network } = zoo.simulation;
    const w1 = client('w1');
    network.partitionOneWay('zoo1', 'w1');
    const creation =
      choice('w1') === 'retries blindly'
        ? retry(w1, () => w1.create(ORDER_PREFIX, '', OPTIONS), { isIdempotent: true })
        : protectedCreate(w1, ORDER_PREFIX, '', OPTIONS).then(({ path }) => path);
    // The reply does arrive if the reader repairs the network in time.
    const isSuspended = await Promise.race([w1.until('suspended').then(() => true), creation.then(() => false)]);
    if (isSuspended) narrate('w1', 'gives up on its connection and reconnects', GIVES_UP);
    await wait(0);
    network.heal();
    narrate('w1', `gets the result: ${await creation}`, { status: 'order is stored', state: 'succeeded' });
    const { children } = await w1.getChildren('/payout');
    const orderCount = children.filter((name) => name.includes('order-17')).length;
    return `order 17 is paid ${orderCount === 1 ? 'once' : `${orderCount} times`}`;
  },
  story: lostReplyStory,
};
