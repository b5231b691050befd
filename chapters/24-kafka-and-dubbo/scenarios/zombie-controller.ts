/** A controller stands still with orders in its hand, another one is elected, and the first wakes up. */

import { Broker } from '#24-kafka-and-dubbo/broker.js';
import type { Order } from '#24-kafka-and-dubbo/controller.js';
import { topicJson, topicPath } from '#24-kafka-and-dubbo/kafka-layout.js';
import type { EnsembleScenario, EnsembleStage } from '#simulator/player/ensemble-scenario.js';

const SESSION_TIMEOUT_MS = 4000;
/** From one broker to another. */
const WAY_MS = 2;

export const controllerWakesUp: EnsembleScenario = {
  title: 'The controller wakes up',
  about:
    'Three brokers have a copy of the topic payments. w1 leads it, and is the controller. It finds that w3 has fallen behind, and stands still before it has told the others.',
  servers: 1,
  clients: { w1: 1, w2: 1, w3: 1 },
  sessionTimeoutMs: SESSION_TIMEOUT_MS,
  choices: { 'w1 stands still for': ['10 s', '1 s'], 'an old order': ['is refused', 'is obeyed'] },
  tailMs: 100,
  async play(stage) {
    const { choice, client, say, wait, zoo } = stage;
    const payments = new Payments(stage);
    for (const id of [1, 2, 3]) {
      await payments.start(id);
      await wait(20);
    }
    await client('w1').create(topicPath('payments'), topicJson([[1, 2, 3]]));
    await wait(50);
    const forMs = 1000 * Number.parseInt(choice('w1 stands still for'), 10);
    payments.beforeTelling = () => {
      payments.beforeTelling = () => {};
      say('w1', 'stands still, with its orders on the way out');
      zoo.simulation.machine('w1').freeze(forMs);
    };
    await payments.brokers.get(1)?.reportInSync('payments', 0, [1, 2]);
    await wait(forMs + 1000);
    return payments.wentBack ? 'brokers went back to w1' : 'no broker went back';
  },
};

class Payments {
  readonly brokers = new Map<number, Broker>();
  beforeTelling = (): void => {};
  private readonly stage: EnsembleStage;
  /** A broker has obeyed an order that was older than the last one. */
  wentBack = false;
  private readonly lastSaid = new Map<number, string>();

  constructor(stage: EnsembleStage) {
    this.stage = stage;
  }

  async start(id: number): Promise<void> {
    const { zoo, client } = this.stage;
    const name = `w${id}`;
    const { clock } = zoo.simulation.machine(name).world;
    const tell = (to: number, order: Order): void => {
      this.beforeTelling();
      clock.schedule(WAY_MS, () => this.take(to, order));
    };
    let isFirst = true;
    const connect = async () => {
      if (!isFirst) return zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
      isFirst = false;
      return client(name);
    };
    this.brokers.set(id, await Broker.start(connect, { id, host: name, port: 9092, tell }));
  }

  private take(to: number, order: Order): void {
    const { controllerEpoch, state } = order;
    const isNew = this.brokers.get(to)?.obey(order) ?? false;
    const isObeyed = isNew || this.stage.choice('an old order') === 'is obeyed';
    const said = `${isObeyed ? 'obeys' : 'refuses'} an order of term ${controllerEpoch}: w${state.leader} leads`;
    if (this.lastSaid.get(to) !== said) this.stage.say(`w${to}`, said);
    this.lastSaid.set(to, said);
    this.wentBack ||= isObeyed && !isNew;
  }
}
