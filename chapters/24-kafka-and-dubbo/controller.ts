/**
 * The Kafka controller: it keeps a live leader assigned to every partition and announces the leaders to the brokers.
 *
 * A controller can be replaced without noticing, for example during a process pause. Each of its writes is therefore
 * conditional on its epoch still being current, and each request carries the epoch so that brokers can reject stale
 * ones.
 *
 * Invariant: a request only reports state that is stored in ZooKeeper, so the next controller can resend it.
 *
 * @apache kafka.controller.KafkaController
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CacheChange } from '#13-curator/cache/cache-changes.js';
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

/** Tells a broker the state of a partition for which it holds a replica. */
export interface LeaderAndIsrRequest {
  /** The epoch of the controller that sent the request. */
  readonly controllerEpoch: number;
  readonly topic: string;
  readonly partition: number;
  readonly state: PartitionState;
  /** The version of the partition's state node. */
  readonly version: number;
}

/** Sends a request to a broker. It may be delayed or lost. */
export type RequestSender = (brokerId: number, request: LeaderAndIsrRequest) => void;

/** Errors that mean the cache is behind. The missing update will arrive and trigger another reconciliation. */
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
   * Acts as the controller for one term.
   * @returns a promise that resolves when the term may be over: another controller was elected, or the connection was
   * lost
   */
  static async runTerm(client: ZooKeeper, term: ControllerTerm, sendRequest: RequestSender): Promise<void> {
    const controller = new Controller(client, term, sendRequest, await openCache(client, BROKERS_PATH));
    await controller.run();
  }

  private async run(): Promise<void> {
    const { client, cache } = this;
    try {
      // With `once: false`, the watcher is also called when the connection's state changes.
      const node = await client.exists(CONTROLLER_PATH, { watch: this.stepDown, once: false });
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

  /** @param partitionFilter the node name of the one partition to reconcile. By default, all are reconciled. */
  private async reconcileTopic(topic: string, partitionFilter?: string): Promise<void> {
    const { cache } = this;
    const partitions = [...decodeReplicas(cache.get(topicPath(topic))?.data ?? null)];
    const directory = partitionsPath(topic);
    // The topic is reconciled again when the new node reaches the cache.
    if (partitions.length > 0 && !cache.has(directory)) await this.fencedWrite([{ op: 'create', path: directory }]);
    else {
      const affected = partitions.filter(
        ([partition]) => partitionFilter === undefined || partitionFilter === String(partition),
      );
      await Promise.all(affected.map(([partition, replicas]) => this.reconcilePartition(topic, partition, replicas)));
    }
  }

  /** Writes a new state for the partition if it needs one. Otherwise sends the current state to its live replicas. */
  private async reconcilePartition(topic: string, partition: number, replicas: readonly number[]): Promise<void> {
    const { cache, term, liveBrokers } = this;
    const path = statePath(topic, partition);
    const node = cache.get(path);
    const state = node ? decodePartitionState(node.data) : null;
    if (node && !state) return this.client.world.log.warn(`${path} is not a valid Kafka partition state; ignoring it`);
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

  /** Applies `steps` atomically, provided that this controller's epoch is still current. */
  private async fencedWrite(steps: readonly Op[]): Promise<void> {
    try {
      await this.client.multi([{ op: 'check', path: CONTROLLER_EPOCH_PATH, version: this.term.version }, ...steps]);
    } catch (error) {
      if (!(error instanceof MultiException) || !STALE_CACHE_CODES.has(error.code)) throw error;
      if (error.failedStep === 0) this.stepDown();
    }
  }
}
