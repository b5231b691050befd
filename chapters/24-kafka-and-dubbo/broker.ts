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
import { hasErrorCode } from '#13-curator/retry-loop.js';
import { RenewingSession } from '#23-load-balancing/renewing-session.js';
import { Controller, type LeaderAndIsrRequest, type RequestSender } from '#24-kafka-and-dubbo/controller.js';
import { becomeController } from '#24-kafka-and-dubbo/controller-election.js';
import {
  BROKER_IDS_PATH,
  type BrokerAddress,
  brokerPath,
  CONTROLLER_EPOCH_PATH,
  encodeBroker,
  encodePartitionState,
  statePath,
  TOPICS_PATH,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { maintainEphemeralNode } from '#24-kafka-and-dubbo/persistent-node.js';

export interface BrokerOptions extends BrokerAddress {
  /** No other broker has it. */
  readonly id: number;
  /** How it reaches the others when it is the controller. */
  readonly sendRequest: RequestSender;
}

export class Broker {
  /** What it was told last of each partition, by topic and number: `payout-0`. */
  readonly partitions = new Map<string, LeaderAndIsrRequest>();
  private readonly session: RenewingSession;
  private readonly options: BrokerOptions;
  private lastControllerEpoch = 0;
  private activeControllerEpoch: number | null = null;

  private constructor(session: RenewingSession, options: BrokerOptions) {
    this.session = session;
    this.options = options;
  }

  /** @param connect makes a client, whenever the last session is lost */
  static async start(connect: () => Promise<ZooKeeper>, options: BrokerOptions): Promise<Broker> {
    const broker = new Broker(await RenewingSession.open(connect), options);
    const { session } = broker;
    session
      .runWithRetry((client) => broker.runSession(client))
      .catch((error: unknown) => {
        if (!session.isClosed) session.world.log.error(`broker ${options.id} has left`, error);
      });
    return broker;
  }

  /** The number of its term while it believes to be the controller; null otherwise. */
  get controllerEpoch(): number | null {
    return this.activeControllerEpoch;
  }

  /**
   * Takes an order.
   * @returns false when it is refused, since there is a newer controller
   */
  handleLeaderAndIsr(request: LeaderAndIsrRequest): boolean {
    if (request.controllerEpoch < this.lastControllerEpoch) return false;
    this.lastControllerEpoch = request.controllerEpoch;
    const name = `${request.topic}-${request.partition}`;
    const current = this.partitions.get(name);
    // Orders may overtake each other.
    if (!current || current.version <= request.version) this.partitions.set(name, request);
    return true;
  }

  /**
   * As the leader of a partition, says who has all that was written, since somebody has fallen behind or caught up. The new
   * state comes as an order. When it is not the leader any more, nothing happens.
   */
  async alterIsr(topic: string, partition: number, inSync: readonly number[]): Promise<void> {
    const request = this.partitions.get(`${topic}-${partition}`);
    if (request?.state.leader !== this.options.id) return;
    const json = encodePartitionState({ ...request.state, inSync });
    try {
      await this.session.runWithRetry((client) => client.setData(statePath(topic, partition), json, request.version));
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.BadVersion) && !hasErrorCode(error, ErrorCode.NoNode)) throw error;
    }
  }

  /** Leaves at once: who only dies is missed after its session has timed out. */
  close(): Promise<void> {
    return this.session.close();
  }

  private async runSession(client: ZooKeeper): Promise<void> {
    const { id, sendRequest } = this.options;
    const sessionScope = new AbortController();
    try {
      await Promise.all([
        client.ensurePath(BROKER_IDS_PATH),
        client.ensurePath(TOPICS_PATH),
        ensureControllerEpochNode(client),
      ]);
      await new Promise<void>((onCreated, reject) => {
        const data = encodeBroker(this.options, client.world.clock.wallMs());
        maintainEphemeralNode(client, { path: brokerPath(id), data, signal: sessionScope.signal, onCreated }).then(
          onCreated,
          reject,
        );
      });
      for (;;) {
        const term = await becomeController(client, id);
        if (!term) return;
        this.activeControllerEpoch = term.epoch;
        await Controller.runTerm(client, term, sendRequest);
        this.activeControllerEpoch = null;
      }
    } finally {
      this.activeControllerEpoch = null;
      sessionScope.abort();
    }
  }
}

async function ensureControllerEpochNode(client: ZooKeeper): Promise<void> {
  if (await client.exists(CONTROLLER_EPOCH_PATH)) return;
  try {
    await client.create(CONTROLLER_EPOCH_PATH, '0');
  } catch (error) {
    if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
  }
}
