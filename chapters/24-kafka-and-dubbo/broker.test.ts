import { expect, test } from 'vitest';
import { Broker } from '#24-kafka-and-dubbo/broker.js';
import type { LeaderAndIsrRequest } from '#24-kafka-and-dubbo/controller.js';
import {
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  encodeTopic,
  statePath,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

const SESSION_TIMEOUT_MS = 4000;

/** A cluster with brokers on the machines w1, w2 and w3, and one topic. */
class KafkaCluster {
  readonly zoo = new SimulatedServer({ seed: 7, config: { tickTimeMs: 1000 } });
  readonly brokers = new Map<number, Broker>();
  /** The rejected controller requests, each with the ID of the broker that rejected it. */
  readonly rejected: [number, LeaderAndIsrRequest][] = [];
  /** Whether the controller's machine pauses just before it sends a request. */
  pausesBeforeSending = false;
  admin!: ZooKeeper;

  static async start(replicas: readonly (readonly number[])[]): Promise<KafkaCluster> {
    const cluster = new KafkaCluster();
    const { zoo } = cluster;
    await zoo.settle(zoo.start());
    cluster.admin = await zoo.settle(zoo.connect('admin'));
    for (const id of [1, 2, 3]) await cluster.startBroker(id);
    await zoo.settle(cluster.admin.create(topicPath('payout'), encodeTopic(replicas)));
    await zoo.simulation.runFor(200);
    return cluster;
  }

  async startBroker(id: number): Promise<void> {
    const { zoo } = this;
    const machine = zoo.simulation.machine(`w${id}`);
    if (!machine.isRunning) machine.restart();
    const sendRequest = (to: number, request: LeaderAndIsrRequest): void => {
      if (this.pausesBeforeSending) machine.freeze(3 * SESSION_TIMEOUT_MS);
      machine.world.clock.schedule(1, () => {
        if (this.brokers.get(to)?.handleLeaderAndIsr(request) === false) this.rejected.push([to, request]);
      });
    };
    const connect = () => zoo.connect(`w${id}`, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
    this.brokers.set(id, await zoo.settle(Broker.start(connect, { id, host: `w${id}`, port: 9092, sendRequest })));
    await zoo.simulation.runFor(100);
  }

  crash(id: number): void {
    this.zoo.simulation.machine(`w${id}`).crash();
    this.brokers.delete(id);
  }

  async stateOf(partition: number): Promise<{ leader: number; isr: number[]; leader_epoch: number }> {
    const { data } = await this.zoo.settle(this.admin.getData(statePath('payout', partition)));
    return JSON.parse(String(data));
  }

  /** The brokers that believe they are the controller, each with its controller epoch. */
  get controllers(): [number, number | null][] {
    const terms = Array.from(
      this.brokers,
      ([id, { controllerEpoch }]) => [id, controllerEpoch] as [number, number | null],
    );
    return terms.filter(([, epoch]) => epoch !== null);
  }
}

test('each partition gets a leader, and a new one when that broker crashes', async () => {
  const cluster = await KafkaCluster.start([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ]);
  expect(cluster.controllers).toEqual([[1, 1]]);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: 1, isr: [1, 2, 3], leader_epoch: 0 });
  expect(await cluster.stateOf(1)).toMatchObject({ leader: 2, isr: [2, 3, 1] });
  cluster.crash(2);
  await cluster.zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(await cluster.stateOf(1)).toMatchObject({ leader: 3, isr: [3, 1], leader_epoch: 1 });
  expect(cluster.brokers.get(3)?.partitions.get('payout-1')?.state.leader).toBe(3);
  expect(cluster.controllers).toEqual([[1, 1]]);
});

test('only an in-sync replica becomes leader, and there is none while all of them are down', async () => {
  const cluster = await KafkaCluster.start([[1, 2, 3]]);
  const { zoo, brokers } = cluster;
  await zoo.settle((brokers.get(1) as Broker).alterIsr('payout', 0, [1, 3]));
  await zoo.simulation.runFor(100);
  cluster.crash(1);
  await zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: 3, isr: [3] });
  cluster.crash(3);
  await zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(cluster.controllers.map(([id]) => id)).toEqual([2]);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: -1, isr: [3] });
  await cluster.startBroker(1);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: -1, isr: [3] });
  await cluster.startBroker(3);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: 3, isr: [3] });
});

test('a paused controller is replaced, and its stale requests are rejected', async () => {
  const cluster = await KafkaCluster.start([[1, 2, 3]]);
  const { zoo, rejected } = cluster;
  cluster.pausesBeforeSending = true;
  await zoo.settle((cluster.brokers.get(1) as Broker).alterIsr('payout', 0, [1, 2]));
  await zoo.simulation.runFor(100);
  cluster.pausesBeforeSending = false;
  await zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(cluster.controllers).toContainEqual([expect.any(Number), 2]);
  await zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(cluster.controllers).toEqual([[expect.any(Number), 2]]);
  expect(rejected.length).toBeGreaterThan(0);
  for (const [, { controllerEpoch }] of rejected) expect(controllerEpoch).toBe(1);
  expect(await cluster.stateOf(0)).toMatchObject({ leader: 2, isr: [2] });
});

test('a controller steps down while it is disconnected, and then resumes its term', async () => {
  const cluster = await KafkaCluster.start([[1, 2, 3]]);
  const { simulation } = cluster.zoo;
  simulation.network.breakConnections('w1', 'server');
  await simulation.runFor(10);
  expect(cluster.controllers).toEqual([]);
  await simulation.runFor(SESSION_TIMEOUT_MS);
  expect(cluster.controllers).toEqual([[1, 1]]);
});

test('an administrator can force a controller election', async () => {
  const cluster = await KafkaCluster.start([[1, 2, 3]]);
  const { zoo, admin } = cluster;
  await zoo.settle(admin.delete(CONTROLLER_PATH));
  await zoo.simulation.runFor(100);
  expect(cluster.controllers).toHaveLength(1);
  expect(cluster.controllers[0]?.[1]).toBe(2);
  // Changing the epoch manually fences the controller's writes, which triggers a new election.
  await zoo.settle(admin.setData(CONTROLLER_EPOCH_PATH, '40'));
  cluster.crash(cluster.controllers[0]?.[0] === 3 ? 2 : 3);
  await zoo.simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(cluster.controllers[0]?.[1]).toBe(41);
});
