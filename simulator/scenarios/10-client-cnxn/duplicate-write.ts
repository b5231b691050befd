/** Scenario: a reply is lost, and an application that retries blindly pays an order twice. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { isOrder, ORDER_PREFIX, story } from '#simulator/scenarios/10-client-cnxn/duplicate-write-story.js';

export const duplicateWrite: ServerStory = {
  title: 'Paid twice',
  description:
    'w1 adds order 17 to the payout as a sequential node, and loses its connection a moment later. What should the application do?',
  clients: ['w1'],
  choices: { application: ['retries blindly', 'checks first'], 'connection lost after': ['1 ms', '0 ms', '2 ms'] },
  tailMs: 50,
  async run({ zoo, choice, connect, wait, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    const add = (): Promise<boolean> =>
      w1.create(ORDER_PREFIX, '', { mode: CreateMode.persistentSequential }).then(
        () => true,
        (error: Error) => {
          narrate('w1', error.message);
          return false;
        },
      );
    const added = add();
    await wait(Number.parseInt(choice('connection lost after'), 10));
    zoo.simulation.network.breakConnections('w1', 'server');
    if (!(await added)) {
      const checksFirst = choice('application') === 'checks first';
      if (checksFirst && (await w1.getChildren('/payout')).children.some(isOrder))
        narrate('w1', 'the order already exists, so there is no need to retry');
      else await add();
    }
    const count = zoo.nodes().filter(({ path }) => isOrder(path)).length;
    return `order 17 is paid ${count === 1 ? 'once' : `${count} times`}`;
  },
  story,
};
