/**
 * Fault injection test: brokers elect controllers and partition leaders while servers, connections and brokers fail.
 */
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { Broker } from '#24-kafka-and-dubbo/broker.js';
import type { LeaderAndIsrRequest } from '#24-kafka-and-dubbo/controller.js';
import {
  brokerPath,
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  decodePartitionState,
  encodeTopic,
  type PartitionState,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { ZabChecker } from '#simulator/checkers/zab-checker.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { instrumentRoles } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { ConnectError, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const IDS = [1, 2, 3];
const NAMES = IDS.map((id) => `w${id}`);
const SESSION_TIMEOUT_MS = 4000;
const REPLICAS = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
  [1, 3],
];

class Run {
  readonly checker = new ZabChecker();
  readonly zoo: SimulatedEnsemble;
  readonly brokers = new Map<number, Broker>();
  /** For each controller epoch, the brokers that sent requests in it. */
  readonly sendersByEpoch = new Map<number, Set<number>>();
  refused = 0;

  constructor(seed: number) {
    const roles = instrumentRoles(createServerRoles, (event) => this.checker.onEvent(event));
    this.zoo = new SimulatedEnsemble({ seed, server: { tickTimeMs: 500 }, roles });
  }

  static async of(seed: number): Promise<Run> {
    const run = new Run(seed);
    const { simulation } = run.zoo;
    const plan = createEnsemblePlan(seed, { participants: 3, observers: 0 });
    const faults = new EnsembleFaultInjector(run.zoo, plan.disks, NAMES, () => false);
    await run.zoo.settle(run.zoo.startAll());
    await run.zoo.settle(Promise.all(IDS.map((id) => run.start(id))));
    const admin = await run.zoo.settle(run.zoo.connect('admin'));
    await run.zoo.settle(admin.create(topicPath('payout'), encodeTopic(REPLICAS)));
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    for (let atMs = 500; atMs < plan.durationMs; atMs += 1500) simulation.schedule(atMs, () => run.injectBrokerFault());
    // An administrator periodically forces a controller election.
    for (let atMs = 2000; atMs < plan.durationMs; atMs += 5000) {
      simulation.schedule(atMs, () => void admin.delete(CONTROLLER_PATH).catch(() => {}));
    }
    await simulation.runFor(plan.durationMs);
    faults.healAll();
    await simulation.runFor(30_000);
    return run;
  }

  private async start(id: number): Promise<void> {
    const machine = this.zoo.simulation.machine(`w${id}`);
    const { clock, random } = machine.world;
    const sendRequest = (to: number, request: LeaderAndIsrRequest): void => {
      this.sendersByEpoch.set(
        request.controllerEpoch,
        (this.sendersByEpoch.get(request.controllerEpoch) ?? new Set()).add(id),
      );
      clock.schedule(random.integer(50), () => {
        if (this.brokers.get(to)?.handleLeaderAndIsr(request) === false) this.refused++;
      });
    };
    const connect = () => this.zoo.connect(`w${id}`, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
    try {
      this.brokers.set(id, await Broker.start(connect, { id, host: `w${id}`, port: 9092, sendRequest }));
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      await this.start(id);
    }
  }

  /** Stops brokers, or changes an ISR and sometimes pauses the controller just as it is notified. */
  private injectBrokerFault(): void {
    const { simulation } = this.zoo;
    const { random } = simulation;
    const id = 1 + random.integer(IDS.length);
    if (random.integer(5) === 0) {
      this.stop(id, () => simulation.machine(`w${id}`).crash());
      return;
    }
    if (random.integer(4) === 0) {
      // Stop the broker and its likely successor as leader at almost the same time.
      const leaving = [id, 1 + (id % IDS.length)].map((brokerId) => [brokerId, this.brokers.get(brokerId)] as const);
      for (const [brokerId, broker] of leaving) {
        simulation.schedule(random.integer(5), () => this.stop(brokerId, () => void broker?.close()));
      }
      return;
    }
    const partition = random.integer(REPLICAS.length);
    const others = (REPLICAS[partition] as number[]).filter(() => random.integer(2) === 0);
    for (const [other, broker] of this.brokers) {
      broker.alterIsr('payout', partition, [...new Set([other, ...others])]).catch(() => {});
      if (broker.controllerEpoch === null || random.integer(3) > 0) continue;
      const freeze = () => simulation.machine(`w${other}`).freeze(2 * SESSION_TIMEOUT_MS);
      simulation.schedule(random.integer(50), freeze);
    }
  }

  /** Stops a broker and restarts it later. */
  private stop(id: number, shutDown: () => void): void {
    const { simulation } = this.zoo;
    if (!this.brokers.delete(id)) return;
    shutDown();
    simulation.schedule(simulation.random.integer(3 * SESSION_TIMEOUT_MS), () => {
      const machine = simulation.machine(`w${id}`);
      if (!machine.isRunning) machine.restart();
      void this.start(id);
    });
  }
}

const SEEDS = [1, 2, 3, 4];

const stepsOf = ({ body }: Transaction): readonly TxnBody[] =>
  body.type === OpCode.multi ? body.record.steps : [body];

test('each epoch has one controller, and every elected leader is alive and was in sync', async () => {
  let refused = 0;
  let elected = 0;
  for (const seed of SEEDS) {
    const {
      checker: { history, violation },
      sendersByEpoch,
      brokers,
      refused: rejectedInRun,
    } = await Run.of(seed);
    refused += rejectedInRun;
    expect(violation).toBeNull();
    for (const [epoch, brokersOfTerm] of sendersByEpoch)
      expect({ seed, epoch, acted: brokersOfTerm.size }).toEqual({ seed, epoch, acted: 1 });
    for (const transaction of history) {
      const { zxid } = transaction.header;
      for (const { type, record } of stepsOf(transaction)) {
        if ((type !== OpCode.setData && type !== OpCode.create) || !record.path?.endsWith('/state')) continue;
        const state = decodePartitionState(record.data) as PartitionState;
        const before = decodePartitionState(history.nodeAt(record.path, history.previousZxid(zxid))?.data ?? null);
        expect(before?.inSync ?? state.inSync).toEqual(
          state.leader === -1 ? state.inSync : expect.arrayContaining([state.leader]),
        );
        if (transaction.body.type !== OpCode.multi) continue;
        elected++;
        expect(state.controllerEpoch).toBe(Number(history.nodeAt(CONTROLLER_EPOCH_PATH, zxid)?.data));
        if (state.leader !== -1) expect(history.nodeAt(brokerPath(state.leader), zxid)?.data).toBeDefined();
      }
    }
    // After the faults end, there is one controller and all replicas agree on each leader.
    const controllers = [...brokers.values()].filter(({ controllerEpoch }) => controllerEpoch !== null);
    expect(controllers).toHaveLength(1);
    for (const partition of REPLICAS.keys()) {
      const states = [...brokers.values()].flatMap(
        (broker) => broker.partitions.get(`payout-${partition}`)?.state ?? [],
      );
      expect(states).toHaveLength((REPLICAS[partition] as number[]).length);
      expect(new Set(states.map(({ leader, leaderEpoch }) => `${leader} ${leaderEpoch}`)).size).toBe(1);
      expect(states[0]?.leader).toBeGreaterThan(0);
    }
  }
  expect(refused).toBeGreaterThan(0);
  expect(elected).toBeGreaterThan(40);
});
