/**
 * What the controller does: it sees to it that each partition has a leader who is alive, and tells the brokers who leads.
 *
 * It may have been replaced without knowing it, for instance while its program was stopped. So each of its writes asks whether
 * its term still is the last one, and each of its orders has the number of the term, by which brokers refuse old ones.
 *
 * Invariant: an order is about what stands in ZooKeeper. So the next controller can give it again.
 *
 * @apache kafka.controller.KafkaController
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import type { Step } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CacheChange } from '#13-curator/cache-changes.js';
import { openCache, type TreeCache } from '#13-curator/tree-cache.js';
import type { Term } from '#24-kafka-and-dubbo/controller-election.js';
import {
  BROKER_IDS,
  BROKERS,
  brokerPath,
  CONTROLLER,
  CONTROLLER_EPOCH,
  NOBODY,
  type PartitionState,
  partitionPath,
  partitionsPath,
  readReplicas,
  readState,
  stateJson,
  statePath,
  TOPICS,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { nextState } from '#24-kafka-and-dubbo/partition-leader.js';

/** What a broker is told of a partition of which it has a copy. */
export interface Order {
  /** Of the controller that gives the order. */
  readonly controllerEpoch: number;
  readonly topic: string;
  readonly partition: number;
  readonly state: PartitionState;
  /** Of the node that has the state. */
  readonly version: number;
}

/** Sends an order to a broker. It may arrive late, or never. */
export type Tell = (brokerId: number, order: Order) => void;

/** These say that somebody was quicker. The cache will have it in a moment, and the partition its turn again. */
const BEHIND: ReadonlySet<ErrorCode> = new Set([ErrorCode.NoNode, ErrorCode.NodeExists, ErrorCode.BadVersion]);

export class Controller {
  readonly term: Term;
  private readonly client: ZooKeeper;
  private readonly tell: Tell;
  private readonly cache: TreeCache;
  private readonly alive = new Set<number>();
  private isInitialized = false;
  private isOver = false;

  private constructor(client: ZooKeeper, term: Term, tell: Tell, cache: TreeCache) {
    this.client = client;
    this.term = term;
    this.tell = tell;
    this.cache = cache;
  }

  /**
   * Is the controller for one term.
   * @returns when it may be over: somebody else was elected, or may soon be, since the connection is lost
   */
  static async govern(client: ZooKeeper, term: Term, tell: Tell): Promise<void> {
    const controller = new Controller(client, term, tell, await openCache(client, BROKERS));
    await controller.run();
  }

  private async run(): Promise<void> {
    const { client, cache } = this;
    try {
      // The watch is also told of what befalls the connection.
      const node = await client.exists(CONTROLLER, { watch: this.stepDown });
      if (node?.ephemeralOwner !== client.sessionId) return;
      for await (const change of cache.changes()) {
        if (this.isOver) return;
        await this.follow(change);
      }
    } finally {
      cache.close();
    }
  }

  private readonly stepDown = (): void => {
    this.isOver = true;
    this.cache.close();
  };

  private async follow(change: CacheChange): Promise<void> {
    if (change.type === 'initialized') this.isInitialized = true;
    else if (change.path.startsWith(`${BROKER_IDS}/`)) {
      const id = Number(change.path.slice(BROKER_IDS.length + 1));
      if (change.type === 'removed') this.alive.delete(id);
      else this.alive.add(id);
    } else if (change.path.startsWith(`${TOPICS}/`)) {
      const [topic = '', , partition] = change.path.slice(TOPICS.length + 1).split('/');
      if (this.isInitialized) await this.settleTopic(topic, partition);
      return;
    }
    if (this.isInitialized) await Promise.all(this.cache.children(TOPICS).map((topic) => this.settleTopic(topic)));
  }

  /** @param only one of its partitions, by its name; by default, all */
  private async settleTopic(topic: string, only?: string): Promise<void> {
    const { cache } = this;
    const partitions = [...readReplicas(cache.get(topicPath(topic))?.data ?? null)];
    const directory = partitionsPath(topic);
    // When that has come, it is the topic's turn again.
    if (partitions.length > 0 && !cache.has(directory)) await this.write([{ op: 'create', path: directory }]);
    else {
      const concerned = partitions.filter(([partition]) => only === undefined || only === String(partition));
      await Promise.all(concerned.map(([partition, replicas]) => this.settle(topic, partition, replicas)));
    }
  }

  /** Gives a partition another state if it needs one; otherwise tells all who have a copy what it is. */
  private async settle(topic: string, partition: number, replicas: readonly number[]): Promise<void> {
    const { cache, term, alive } = this;
    const path = statePath(topic, partition);
    const node = cache.get(path);
    const state = node ? readState(node.data) : null;
    if (node && !state) return this.client.world.log.warn(`${path} is not as Kafka writes it, and is left alone`);
    const next = nextState(state, replicas, alive, term.epoch);
    if (next) {
      const directory = partitionPath(topic, partition);
      const isLeaderThere = { op: 'check', path: brokerPath(next.leader), version: -1 } as const;
      await this.write([
        ...(next.leader === NOBODY ? [] : [isLeaderThere]),
        ...(cache.has(directory) ? [] : [{ op: 'create', path: directory } as const]),
        node
          ? { op: 'setData', path, data: stateJson(next), version: node.stat.version }
          : { op: 'create', path, data: stateJson(next) },
      ]);
    } else if (node && state) {
      const order = { controllerEpoch: term.epoch, topic, partition, state, version: node.stat.version };
      for (const id of replicas) if (alive.has(id)) this.tell(id, order);
    }
  }

  /** Does it all, if this still is the last term. */
  private async write(steps: readonly Step[]): Promise<void> {
    try {
      await this.client.multi([{ op: 'check', path: CONTROLLER_EPOCH, version: this.term.version }, ...steps]);
    } catch (error) {
      if (!(error instanceof MultiException) || !BEHIND.has(error.code)) throw error;
      if (error.failedStep === 0) this.stepDown();
    }
  }
}
