/**
 * A broker, as far as ZooKeeper knows it: it says that it is alive, stands for controller, and does what the controller says.
 * In each new session it does all of it anew.
 *
 * Invariant: once it has heard of a controller, it obeys none that was elected before.
 *
 * @apache kafka.server.KafkaServer, kafka.server.ReplicaManager
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isCode } from '#13-curator/retry-loop.js';
import { LastingSession } from '#23-load-balancing/renewing-session.js';
import { Controller, type Order, type Tell } from '#24-kafka-and-dubbo/controller.js';
import { becomeController } from '#24-kafka-and-dubbo/controller-election.js';
import {
  BROKER_IDS,
  type BrokerAddress,
  brokerJson,
  brokerPath,
  CONTROLLER_EPOCH,
  stateJson,
  statePath,
  TOPICS,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { keepNode } from '#24-kafka-and-dubbo/persistent-node.js';

export interface BrokerOptions extends BrokerAddress {
  /** No other broker has it. */
  readonly id: number;
  /** How it reaches the others when it is the controller. */
  readonly tell: Tell;
}

export class Broker {
  /** What it was told last of each partition, by topic and number: `payout-0`. */
  readonly partitions = new Map<string, Order>();
  private readonly session: LastingSession;
  private readonly options: BrokerOptions;
  private lastControllerEpoch = 0;
  private ownEpoch: number | null = null;

  private constructor(session: LastingSession, options: BrokerOptions) {
    this.session = session;
    this.options = options;
  }

  /** @param connect makes a client, whenever the last session is lost */
  static async start(connect: () => Promise<ZooKeeper>, options: BrokerOptions): Promise<Broker> {
    const broker = new Broker(await LastingSession.open(connect), options);
    const { session } = broker;
    session
      .persist((client) => broker.serve(client))
      .catch((error: unknown) => {
        if (!session.isClosed) session.world.log.error(`broker ${options.id} has left`, error);
      });
    return broker;
  }

  /** The number of its term while it believes to be the controller; null otherwise. */
  get controllerEpoch(): number | null {
    return this.ownEpoch;
  }

  /**
   * Takes an order.
   * @returns false when it is refused, since there is a newer controller
   */
  obey(order: Order): boolean {
    if (order.controllerEpoch < this.lastControllerEpoch) return false;
    this.lastControllerEpoch = order.controllerEpoch;
    const name = `${order.topic}-${order.partition}`;
    const known = this.partitions.get(name);
    // Orders may overtake each other.
    if (!known || known.version <= order.version) this.partitions.set(name, order);
    return true;
  }

  /**
   * As the leader of a partition, says who has all that was written, since somebody has fallen behind or caught up. The new
   * state comes as an order. When it is not the leader any more, nothing happens.
   */
  async reportInSync(topic: string, partition: number, inSync: readonly number[]): Promise<void> {
    const order = this.partitions.get(`${topic}-${partition}`);
    if (order?.state.leader !== this.options.id) return;
    const json = stateJson({ ...order.state, inSync });
    try {
      await this.session.persist((client) => client.setData(statePath(topic, partition), json, order.version));
    } catch (error) {
      if (!isCode(error, ErrorCode.BadVersion) && !isCode(error, ErrorCode.NoNode)) throw error;
    }
  }

  /** Leaves at once: who only dies is missed after its session has timed out. */
  close(): Promise<void> {
    return this.session.close();
  }

  private async serve(client: ZooKeeper): Promise<void> {
    const { id, tell } = this.options;
    const attempt = new AbortController();
    try {
      await Promise.all([client.ensurePath(BROKER_IDS), client.ensurePath(TOPICS), createFirstEpoch(client)]);
      await new Promise<void>((isThere, reject) => {
        const data = brokerJson(this.options, client.world.clock.wallMs());
        keepNode(client, { path: brokerPath(id), data, signal: attempt.signal, isThere }).then(isThere, reject);
      });
      for (;;) {
        const term = await becomeController(client, id);
        if (!term) return;
        this.ownEpoch = term.epoch;
        await Controller.govern(client, term, tell);
        this.ownEpoch = null;
      }
    } finally {
      this.ownEpoch = null;
      attempt.abort();
    }
  }
}

async function createFirstEpoch(client: ZooKeeper): Promise<void> {
  if (await client.exists(CONTROLLER_EPOCH)) return;
  try {
    await client.create(CONTROLLER_EPOCH, '0');
  } catch (error) {
    if (!isCode(error, ErrorCode.NodeExists)) throw error;
  }
}
