/**
 * The entry point `zoowalk/client`: the client and the recipes, without the server.
 *
 *     import { connect, Mutex } from 'zoowalk/client';
 *
 * Every export of the client and the recipes is listed here. index.node.ts re-exports all of them.
 */

// The client. The API page lists the exports in this order.

export { connect, type NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
export { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
export { ANY_VERSION, ZooKeeper } from '#10-client-cnxn/zookeeper.js';

// Recipes built on the client.

export { type GroupMember, joinGroup } from '#13-curator/nodes/group-member.js';
export { openPersistentNode, type PersistentNode } from '#13-curator/nodes/persistent-node.js';
export { protectedCreate } from '#13-curator/protected-create.js';
export { retry } from '#13-curator/retry.js';
export { openCache, type TreeCache } from '#13-curator/tree-cache.js';
export { Barrier } from '#21-distributed-lock/barrier.js';
export { Counter } from '#21-distributed-lock/counter.js';
export { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
export { LeaderElection } from '#21-distributed-lock/leader-election.js';
export { Mutex } from '#21-distributed-lock/mutex.js';
export { Queue } from '#21-distributed-lock/queue.js';
export { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
export { Semaphore } from '#21-distributed-lock/semaphore.js';
export { Sequence } from '#22-distributed-id/sequence.js';
export { formatSnowflake, parseSnowflake } from '#22-distributed-id/snowflake.js';
export { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
export { Balancer } from '#23-load-balancing/balancer.js';
export { NoInstanceError } from '#23-load-balancing/instance-pool.js';
export { openDiscovery, type ServiceDiscovery } from '#23-load-balancing/service-discovery.js';

// Parameter, result and error types.

export { type Log, NetworkError } from '#00-introduction/world.js';
export type { ClientInfo, Stat } from '#05-jute/records/data.js';
export { type ErrorCodeName, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
export type { EventTypeName, KeeperStateName } from '#06-network-protocol/event-types.js';
export {
  ANYONE_ID_UNSAFE,
  AUTH_IDS,
  CREATOR_ALL_ACL,
  OPEN_ACL_UNSAFE,
  READ_ACL_UNSAFE,
} from '#06-network-protocol/znode/acls.js';
export type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
export {
  ACL,
  AddWatchMode,
  CreateMode,
  ErrorCode,
  EventType,
  Id,
  Ids,
  KeeperState,
  Perms,
  WatcherType,
  ZooDefs,
} from '#10-client-cnxn/api/constants.js';
export {
  AbortError,
  ConnectError,
  type FailedOperation,
  InvalidArgumentError,
  MultiException,
  OperationError,
  type Outcome,
  ProtocolError,
  type StepError,
} from '#10-client-cnxn/client-errors.js';
export type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
export type { Op, OpResult, OpResults } from '#10-client-cnxn/requests/multi-steps.js';
export type {
  AddWatchOptions,
  CreateNodeOptions,
  CreateOptions,
  Data,
  Reconfiguration,
  WatchOptions,
} from '#10-client-cnxn/requests/request-arguments.js';
export type { AuthInfo, SessionCredentials } from '#10-client-cnxn/session/client-cnxn-options.js';
export type { ClientEvents } from '#10-client-cnxn/session/client-events.js';
export type { SessionStatus } from '#10-client-cnxn/session/session-status.js';
export type { ChangesOptions } from '#10-client-cnxn/watches/watch-changes.js';
export type { RemoveWatchesOptions } from '#10-client-cnxn/watches/watch-requests.js';
export type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
export type { CacheChange, CachedNode, CacheEvents } from '#13-curator/cache/cache-changes.js';
export type { CachedList, ListEvents } from '#13-curator/nodes/cached-list.js';
export type { GroupOptions, Member } from '#13-curator/nodes/group-member.js';
export type { NodeOptions, PersistentNodeEvents, PersistentNodeOptions } from '#13-curator/nodes/persistent-node.js';
export type { CreatedNode, ProtectedCreateOptions } from '#13-curator/protected-create.js';
export type { RetryOptions } from '#13-curator/retry.js';
export type { CacheOptions } from '#13-curator/tree-cache.js';
export type { CounterFormat, CounterOptions } from '#21-distributed-lock/counter.js';
export type { DoubleBarrierOptions, Participation } from '#21-distributed-lock/double-barrier.js';
export type { HeldLock } from '#21-distributed-lock/held-lock.js';
export type { ElectionOptions } from '#21-distributed-lock/leader-election.js';
export type { AcquireOptions } from '#21-distributed-lock/mutex.js';
export type { PutOptions, QueueItem, QueueOptions } from '#21-distributed-lock/queue.js';
export type { LockOptions, RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
export type { SequenceOptions } from '#22-distributed-id/sequence.js';
export type { SnowflakeParts } from '#22-distributed-id/snowflake.js';
export type { SnowflakeOptions } from '#22-distributed-id/snowflake-ids.js';
export type {
  BalancedCall,
  BalancedCallOptions,
  BalancerEvents,
  BalancerOptions,
  CustomStrategy,
  LoadedCandidate,
} from '#23-load-balancing/balancer.js';
export type { InstanceChanges, Registration } from '#23-load-balancing/registry/registration.js';
export type { Connect } from '#23-load-balancing/registry/renewing-session.js';
export type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
export type { ServiceCache } from '#23-load-balancing/service-cache.js';
export type { NewInstance } from '#23-load-balancing/service-discovery.js';
export type { Candidate, Strategy, StrategyName } from '#23-load-balancing/strategies.js';

// The names of the constants in node-zookeeper-client.

export {
  ErrorCode as Exception,
  EventType as Event,
  KeeperState as State,
  Perms as Permission,
} from '#10-client-cnxn/api/constants.js';
