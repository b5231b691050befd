/**
 * The ZooKeeper side of a Kafka broker: it registers itself, runs for controller, and applies the controller's
 * requests. It repeats the registration and the election in every new session.
 *
 * Invariant: after a request from one controller epoch, it rejects all requests from earlier epochs.
 *
 * @apache kafka.server.KafkaServer, kafka.server.ReplicaManager
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { RenewingSession } from '#23-load-balancing/registry/renewing-session.js';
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
  /** Unique within the cluster. */
  readonly id: number;
  /** Sends requests to the brokers while this broker is the controller. */
  readonly sendRequest: RequestSender;
}

export class Broker {
  /** The latest request for each partition, keyed by topic and partition number, such as `payout-0`. */
  readonly partitions = new Map<string, LeaderAndIsrRequest>();
  private readonly session: RenewingSession;
  private readonly options: BrokerOptions;
  private lastControllerEpoch = 0;
  private activeControllerEpoch: number | null = null;

  private constructor(session: RenewingSession, options: BrokerOptions) {
    this.session = session;
    this.options = options;
  }

  /** @param connect creates a client, initially and after each session loss */
  static async start(connect: () => Promise<ZooKeeper>, options: BrokerOptions): Promise<Broker> {
    const broker = new Broker(await RenewingSession.open(connect), options);
    const { session } = broker;
    session
      .runWithRetry((client) => broker.runSession(client))
      .catch((error: unknown) => {
        if (!session.isClosed) session.world.log.error(`broker ${options.id} has stopped`, error);
      });
    return broker;
  }

  /** The controller epoch while this broker believes that it is the controller, and null otherwise. */
  get controllerEpoch(): number | null {
    return this.activeControllerEpoch;
  }

  /**
   * Applies a request from the controller.
   * @returns false if the request is rejected because its controller epoch is stale
   */
  handleLeaderAndIsr(request: LeaderAndIsrRequest): boolean {
    if (request.controllerEpoch < this.lastControllerEpoch) return false;
    this.lastControllerEpoch = request.controllerEpoch;
    const name = `${request.topic}-${request.partition}`;
    const current = this.partitions.get(name);
    // Requests can arrive out of order.
    if (!current || current.version <= request.version) this.partitions.set(name, request);
    return true;
  }

  /**
   * Called on a partition's leader to update the in-sync replica set (ISR) after a follower falls behind or catches up.
   * The new state comes back in a request from the controller. Does nothing if this broker is not the current leader.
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

  /** Leaves the cluster immediately, whereas a crash is detected only when the session times out. */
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
        const node = { path: brokerPath(id), data, signal: sessionScope.signal, onCreated };
        withRetry(client, () => maintainEphemeralNode(client, node), node.signal).then(onCreated, reject);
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
