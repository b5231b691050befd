/** Tests that brokers and providers keep their own nodes and leave those of their successors alone. */
import { expect, test } from 'vitest';
import { Broker } from '#24-kafka-and-dubbo/broker.js';
import { becomeController } from '#24-kafka-and-dubbo/controller-election.js';
import { brokerPath, CONTROLLER_EPOCH_PATH, CONTROLLER_PATH } from '#24-kafka-and-dubbo/kafka-layout.js';
import { ServiceRegistry } from '#24-kafka-and-dubbo/service-registry.js';
import { atEveryStep, FaultyServer } from '#tests/fixtures/faulty-server.js';

test("a provider whose session expired leaves its successor's node alone", async () => {
  const zoo = await FaultyServer.started();
  const url = 'dubbo://w1:20880/shop.Payout';
  const successor = await zoo.settle(zoo.connect('b'));
  const first = await zoo.settle(ServiceRegistry.open(() => zoo.connect('a', { renewSession: false })));
  await zoo.settle(first.provide(url));
  zoo.inject('expiry', 'a');
  await zoo.settle((await ServiceRegistry.open(async () => successor)).provide(url));
  const [path = ''] = await zoo.settle(successor.getEphemerals());
  const before = await zoo.settle(successor.getData(path));
  await zoo.recover();
  await zoo.settle(first.close());
  expect(await zoo.settle(successor.getData(path))).toEqual(before);
});

test("a controller that gives up a stale term never deletes its successor's node", () =>
  atEveryStep(async (advance) => {
    const zoo = await FaultyServer.started();
    const [a, b] = await zoo.settle(Promise.all([zoo.connect('a'), zoo.connect('b')]));
    await zoo.settle(a.create(CONTROLLER_EPOCH_PATH, '0'));
    await zoo.settle(becomeController(a, 1));
    await zoo.settle(b.setData(CONTROLLER_EPOCH_PATH, '5'));
    await advance(zoo, becomeController(a, 1));
    zoo.inject('delay', 'a');
    await zoo.simulation.runFor(50);
    await zoo.settle(Promise.allSettled([b.delete(CONTROLLER_PATH)]));
    await zoo.settle(becomeController(b, 2));
    await zoo.simulation.runFor(2000);
    expect(await zoo.settle(b.getEphemerals())).toEqual([CONTROLLER_PATH]);
  }));

test('a broker restores its deleted node, whenever its connection is reset', () =>
  atEveryStep(async (advance) => {
    const zoo = await FaultyServer.started();
    const admin = await zoo.settle(zoo.connect('admin'));
    await zoo.settle(admin.create(CONTROLLER_PATH));
    await zoo.settle(Broker.start(() => zoo.connect('a'), { id: 1, host: 'a', port: 9092, sendRequest: () => {} }));
    await zoo.simulation.runFor(200);
    await zoo.settle(admin.delete(brokerPath(1)));
    await advance(zoo, new Promise((watch) => void admin.exists(brokerPath(1), { watch })));
    zoo.inject('reset', 'a');
    await zoo.recover();
    expect(await zoo.settle(admin.exists(brokerPath(1)))).not.toBeNull();
  }));
