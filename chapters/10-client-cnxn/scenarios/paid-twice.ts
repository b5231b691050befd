/** An answer is lost, and a program that asks again pays twice. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Scenario } from '#simulator/player/scenario.js';

const ORDER_PREFIX = '/payout/order-17-';

export const paidTwice: Scenario = {
  title: 'Paid twice',
  description:
    'w1 adds order 17 to the payout, as a node with a number behind its name. A moment later its connection breaks. What does its program do then?',
  clients: ['w1'],
  choices: { 'the program': ['asks again', 'looks first'], 'breaks after': ['1 ms', '0 ms', '2 ms'] },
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
    await wait(Number.parseInt(choice('breaks after'), 10));
    zoo.simulation.network.breakConnections('w1', 'server');
    const isOrder = (name: string): boolean => name.includes('order-17-');
    if (!(await added)) {
      const checksFirst = choice('the program') === 'looks first';
      if (checksFirst && (await w1.getChildren('/payout')).children.some(isOrder))
        narrate('w1', 'it is there: nothing more to do');
      else await add();
    }
    const count = zoo.nodes().filter(({ path }) => isOrder(path)).length;
    return `order 17 is paid ${count === 1 ? 'once' : `${count} times`}`;
  },
};
