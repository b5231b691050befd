/** Scenario: a controller pauses just before sending its requests, is replaced, and then resumes as a zombie. */

import { Broker } from '#24-kafka-and-dubbo/broker.js';
import type { LeaderAndIsrRequest } from '#24-kafka-and-dubbo/controller.js';
import { encodeTopic, topicPath } from '#24-kafka-and-dubbo/kafka-layout.js';
import type { EnsembleScenarioContext } from '#simulator/player/ensemble-scenario.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { deliveryStep, zombieStory } from '#simulator/scenarios/24-kafka-and-dubbo/zombie-controller-story.js';

const SESSION_TIMEOUT_MS = 4000;
/** The one-way latency between brokers. */
const NETWORK_LATENCY_MS = 2;

export const zombieController: EnsembleStory = {
  title: 'A zombie controller',
  description:
    'Three brokers replicate the topic payments. w1 is both its leader and the controller. It finds that w3 has fallen behind, and pauses before it has notified the other brokers.',
  servers: 1,
  clients: { w1: 1, w2: 1, w3: 1 },
  sessionTimeoutMs: SESSION_TIMEOUT_MS,
  choices: { 'w1 pauses for': ['10 s', '1 s'], 'a stale request': ['is rejected', 'is accepted'] },
  tailMs: 100,
  async run(stage) {
    const { choice, client, narrate, wait, zoo } = stage;
    const cluster = new KafkaCluster(stage);
    for (const id of [1, 2, 3]) {
      await cluster.start(id);
      await wait(20);
    }
    await client('w1').create(topicPath('payments'), encodeTopic([[1, 2, 3]]));
    await wait(50);
    const pauseMs = 1000 * Number.parseInt(choice('w1 pauses for'), 10);
    cluster.beforeSend = () => {
      cluster.beforeSend = () => {};
      for (const id of [2, 3]) cluster.lastMessage.delete(id);
      narrate('w1', 'pauses just before sending its requests');
      zoo.simulation.machine('w1').freeze(pauseMs);
    };
    await cluster.brokers.get(1)?.alterIsr('payments', 0, [1, 2]);
    await wait(pauseMs + 1000);
    return cluster.acceptedStaleRequest ? 'brokers reverted to w1 as the leader' : 'no broker accepted a stale request';
  },
  story: zombieStory,
};

class KafkaCluster {
  readonly brokers = new Map<number, Broker>();
  beforeSend = (): void => {};
  private readonly stage: EnsembleScenarioContext;
  /** Whether any broker has applied a request from a stale controller epoch. */
  acceptedStaleRequest = false;
  /** What each broker last reported, so that repeated requests are not narrated. */
  readonly lastMessage = new Map<number, string>();

  constructor(stage: EnsembleScenarioContext) {
    this.stage = stage;
  }

  async start(id: number): Promise<void> {
    const { zoo, client } = this.stage;
    const name = `w${id}`;
    const { clock } = zoo.simulation.machine(name).world;
    const sendRequest = (to: number, request: LeaderAndIsrRequest): void => {
      this.beforeSend();
      clock.schedule(NETWORK_LATENCY_MS, () => this.deliver(name, to, request));
    };
    let isFirst = true;
    const connect = async () => {
      if (!isFirst) return zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
      isFirst = false;
      return client(name);
    };
    this.brokers.set(id, await Broker.start(connect, { id, host: name, port: 9092, sendRequest }));
  }

  private deliver(from: string, to: number, request: LeaderAndIsrRequest): void {
    const { controllerEpoch, state } = request;
    const isCurrent = this.brokers.get(to)?.handleLeaderAndIsr(request) ?? false;
    const isApplied = isCurrent || this.stage.choice('a stale request') === 'is accepted';
    const message = `${isApplied ? 'accepts' : 'rejects'} a request from epoch ${controllerEpoch}: w${state.leader} leads`;
    const verdict = isCurrent ? 'accepted' : isApplied ? 'reverted' : 'rejected';
    const step = deliveryStep(verdict, from, `w${to}`, controllerEpoch, `w${state.leader}`);
    if (this.lastMessage.get(to) !== message) this.stage.narrate(`w${to}`, message, step);
    this.lastMessage.set(to, message);
    this.acceptedStaleRequest ||= isApplied && !isCurrent;
  }
}
