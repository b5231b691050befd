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
import type { ControllerTerm } from '#24-kafka-and-dubbo/controller-election.js';
import {
  BROKER_IDS_PATH,
  BROKERS_PATH,
  brokerPath,
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  decodePartitionState,
  decodeReplicas,
  encodePartitionState,
  NO_LEADER,
  type PartitionState,
  partitionPath,
  partitionsPath,
  statePath,
  TOPICS_PATH,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { nextPartitionState } from '#24-kafka-and-dubbo/partition-leader.js';

/** What a broker is told of a partition of which it has a copy. */
export interface LeaderAndIsrRequest {
  /** Of the controller that gives the order. */
  readonly controllerEpoch: number;
  readonly topic: string;
  readonly partition: number;
  readonly state: PartitionState;
  /** Of the node that has the state. */
  readonly version: number;
}

/** Sends an order to a broker. It may arrive late, or never. */
export type RequestSender = (brokerId: number, request: LeaderAndIsrRequest) => void;

/** These say that somebody was quicker. The cache will have it in a moment, and the partition its turn again. */
const STALE_CACHE_CODES: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NoNode,
  ErrorCode.NodeExists,
  ErrorCode.BadVersion,
]);

export class Controller {
  readonly term: ControllerTerm;
  private readonly client: ZooKeeper;
  private readonly sendRequest: RequestSender;
  private readonly cache: TreeCache;
  private readonly liveBrokers = new Set<number>();
  private isInitialized = false;
  private hasResigned = false;

  private constructor(client: ZooKeeper, term: ControllerTerm, sendRequest: RequestSender, cache: TreeCache) {
    this.client = client;
    this.term = term;
    this.sendRequest = sendRequest;
    this.cache = cache;
  }

  /**
   * Is the controller for one term.
   * @returns when it may be over: somebody else was elected, or may soon be, since the connection is lost
   */
  static async runTerm(client: ZooKeeper, term: ControllerTerm, sendRequest: RequestSender): Promise<void> {
    const controller = new Controller(client, term, sendRequest, await openCache(client, BROKERS_PATH));
    await controller.run();
  }

  private async run(): Promise<void> {
    const { client, cache } = this;
    try {
      // The watch is also told of what befalls the connection.
      const node = await client.exists(CONTROLLER_PATH, { watch: this.stepDown });
      if (node?.ephemeralOwner !== client.sessionId) return;
      for await (const change of cache.changes()) {
        if (this.hasResigned) return;
        await this.onCacheChange(change);
      }
    } finally {
      cache.close();
    }
  }

  private readonly stepDown = (): void => {
    this.hasResigned = true;
    this.cache.close();
  };

  private async onCacheChange(change: CacheChange): Promise<void> {
    if (change.type === 'initialized') this.isInitialized = true;
    else if (change.path.startsWith(`${BROKER_IDS_PATH}/`)) {
      const id = Number(change.path.slice(BROKER_IDS_PATH.length + 1));
      if (change.type === 'removed') this.liveBrokers.delete(id);
      else this.liveBrokers.add(id);
    } else if (change.path.startsWith(`${TOPICS_PATH}/`)) {
      const [topic = '', , partition] = change.path.slice(TOPICS_PATH.length + 1).split('/');
      if (this.isInitialized) await this.reconcileTopic(topic, partition);
      return;
    }
    if (this.isInitialized)
      await Promise.all(this.cache.children(TOPICS_PATH).map((topic) => this.reconcileTopic(topic)));
  }

  /** @param partitionFilter one of its partitions, by its name; by default, all */
  private async reconcileTopic(topic: string, partitionFilter?: string): Promise<void> {
    const { cache } = this;
    const partitions = [...decodeReplicas(cache.get(topicPath(topic))?.data ?? null)];
    const directory = partitionsPath(topic);
    // When that has come, it is the topic's turn again.
    if (partitions.length > 0 && !cache.has(directory)) await this.fencedWrite([{ op: 'create', path: directory }]);
    else {
      const affected = partitions.filter(
        ([partition]) => partitionFilter === undefined || partitionFilter === String(partition),
      );
      await Promise.all(affected.map(([partition, replicas]) => this.reconcilePartition(topic, partition, replicas)));
    }
  }

  /** Gives a partition another state if it needs one; otherwise tells all who have a copy what it is. */
  private async reconcilePartition(topic: string, partition: number, replicas: readonly number[]): Promise<void> {
    const { cache, term, liveBrokers } = this;
    const path = statePath(topic, partition);
    const node = cache.get(path);
    const state = node ? decodePartitionState(node.data) : null;
    if (node && !state) return this.client.world.log.warn(`${path} is not as Kafka writes it, and is left alone`);
    const next = nextPartitionState(state, replicas, liveBrokers, term.epoch);
    if (next) {
      const directory = partitionPath(topic, partition);
      const checkLeaderAlive = { op: 'check', path: brokerPath(next.leader), version: -1 } as const;
      await this.fencedWrite([
        ...(next.leader === NO_LEADER ? [] : [checkLeaderAlive]),
        ...(cache.has(directory) ? [] : [{ op: 'create', path: directory } as const]),
        node
          ? { op: 'setData', path, data: encodePartitionState(next), version: node.stat.version }
          : { op: 'create', path, data: encodePartitionState(next) },
      ]);
    } else if (node && state) {
      const request = { controllerEpoch: term.epoch, topic, partition, state, version: node.stat.version };
      for (const id of replicas) if (liveBrokers.has(id)) this.sendRequest(id, request);
    }
  }

  /** Does it all, if this still is the last term. */
  private async fencedWrite(steps: readonly Step[]): Promise<void> {
    try {
      await this.client.multi([{ op: 'check', path: CONTROLLER_EPOCH_PATH, version: this.term.version }, ...steps]);
    } catch (error) {
      if (!(error instanceof MultiException) || !STALE_CACHE_CODES.has(error.code)) throw error;
      if (error.failedStep === 0) this.stepDown();
    }
  }
}
