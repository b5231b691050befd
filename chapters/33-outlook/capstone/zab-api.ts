/**
 * The interface between the capstone's Zab (`zab.ts`) and the server that hosts it.
 *
 * Zab is two state machines, a leader and a follower. The host calls a handler for each event, one at a time and never
 * from inside one of its own methods. Handlers are synchronous. They and the `create` functions act only through the host. It provides the
 * election, connections, heartbeats, timeouts, sessions and the data tree. It creates a new state machine for each term as
 * leader and for each connection as follower, so only `Storage` outlives a role.
 *
 * `labs/33-outlook/README.md` lists the invariants that the state machines must maintain.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** A zxid is a bigint: the epoch in the upper 32 bits, and a counter in the lower. `zxid(value)` converts a bigint. */
export { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
export { epochOf } from '#29-zab/epochs.js';
export { epochZxid } from '#29-zab/quorum-packets.js';
export type { ServerId };

/** A transaction. Zab needs only its `zxid`. */
export type Txn = LoggedTxn;

// ------------------------------------------------------------------------------------------------------ messages

/** A connection delivers messages in order and without duplicates, until it breaks. */
export type FollowerMessage =
  /** Opens the connection. */
  | { readonly type: 'FOLLOWERINFO'; readonly acceptedEpoch: bigint }
  /**
   * The promise to reject all earlier epochs. `currentEpoch` is null if the follower had already accepted the epoch of
   * the LEADERINFO before it received that message.
   */
  | { readonly type: 'ACKEPOCH'; readonly currentEpoch: bigint | null; readonly lastZxid: Zxid }
  /** Acknowledges a PROPOSAL, or with `epochZxid(epoch)`, NEWLEADER. */
  | { readonly type: 'ACK'; readonly zxid: Zxid };

export type LeaderMessage =
  /** Proposes the new epoch. */
  | { readonly type: 'LEADERINFO'; readonly epoch: bigint }
  /** The follower keeps its whole history. */
  | { readonly type: 'DIFF' }
  /**
   * The follower discards the transactions after `zxid`, which must be in its log or its snapshot, or be `NO_ZXID`. Zab
   * allows this across epochs. Apache's leader sends SNAP there (lab 16), which relies on nothing in the follower's log.
   */
  | { readonly type: 'TRUNC'; readonly zxid: Zxid }
  /** The follower replaces its history with a snapshot from `LeaderHost.takeSnapshot`. */
  | { readonly type: 'SNAP'; readonly snapshot: Snapshot }
  /** The next transaction of the follower's history. */
  | { readonly type: 'PROPOSAL'; readonly txn: Txn }
  /** The follower delivers this transaction, which is the oldest PROPOSAL without a COMMIT. */
  | { readonly type: 'COMMIT'; readonly zxid: Zxid }
  /** The follower has been sent the history with which this epoch starts. */
  | { readonly type: 'NEWLEADER'; readonly epoch: bigint }
  /** The follower starts serving clients. */
  | { readonly type: 'UPTODATE' };

/** The state after all transactions up to `zxid`. Only the host can create or read one. */
export interface Snapshot {
  readonly zxid: Zxid;
}

// ------------------------------------------------------------------------------------------------------- storage

/**
 * What a server keeps on disk: two epochs and its history, which is a snapshot followed by a log. When a role starts, the
 * whole history is durable and counts as delivered, even if its last transactions were never committed.
 *
 * Every method except `append` is durable when it returns.
 */
export interface Storage {
  /** The highest epoch that this server has promised to join. */
  readonly acceptedEpoch: bigint;
  /** The epoch of the last leader whose history this server has adopted. Never above `acceptedEpoch`. */
  readonly currentEpoch: bigint;
  /** The end of the history, durable or not; `NO_ZXID` if it is empty. */
  readonly lastZxid: Zxid;
  setAcceptedEpoch(epoch: bigint): void;
  setCurrentEpoch(epoch: bigint): void;
}

export interface LeaderStorage extends Storage {
  /** The transactions up to this one exist only as a snapshot. It advances between events, never past a delivered one. */
  readonly snapshotZxid: Zxid;
  /** The transactions after `snapshotZxid`, oldest first, delivered or not. Reading it makes a copy. */
  readonly log: readonly Txn[];
}

/** `truncate` and `installSnapshot` must precede the first `append` of a role. */
export interface FollowerStorage extends Storage {
  /** Extends the history. Until `onDurable` reports the transaction, a power loss can remove it. */
  append(txn: Txn): void;
  /** Removes the transactions after this one, and undoes their delivery. */
  truncate(zxid: Zxid): void;
  /** Replaces the history. All of the snapshot counts as delivered. */
  installSnapshot(snapshot: Snapshot): void;
}

// --------------------------------------------------------------------------------------------------------- hosts

interface Host {
  readonly id: ServerId;
  /** Applies the oldest undelivered transaction, which must have this zxid, to the data tree. */
  deliver(zxid: Zxid): void;
  /** Opens this server to clients, who see everything that is delivered, in `storage.currentEpoch`. Call it once. */
  serve(): void;
  /** Ends the role and starts an election. No handler is called afterward, and further calls are ignored. */
  stepDown(reason: string): void;
}

export interface LeaderHost extends Host {
  readonly storage: LeaderStorage;
  /** Whether these servers are a quorum. Servers can have different weights, or no vote. */
  isQuorum(ids: Iterable<ServerId>): boolean;
  /** Does nothing if the follower is not connected. */
  send(to: ServerId, message: LeaderMessage): void;
  /** A snapshot of everything that is delivered. Send it before the next `deliver`. */
  takeSnapshot(): Snapshot;
  /** Closes a follower's connection. `onDisconnect` is the next event about that follower. */
  disconnect(id: ServerId, reason: string): void;
}

export interface FollowerHost extends Host {
  readonly storage: FollowerStorage;
  send(message: FollowerMessage): void;
}

// ------------------------------------------------------------------------------------------------ state machines

export interface ZabLeader {
  /** A follower can connect at any time, and again after `onDisconnect`. */
  onMessage(from: ServerId, message: FollowerMessage): void;
  /** The connection has ended. Messages in flight are lost. */
  onDisconnect(id: ServerId): void;
  /** A client has written, after `serve`. The host has given the transaction the next zxid and appended it to the log. */
  onRequest(txn: Txn): void;
  /** This server's log is durable up to and including `zxid`. */
  onDurable(zxid: Zxid): void;
}

export interface ZabFollower {
  onMessage(message: LeaderMessage): void;
  /**
   * This server's log is durable up to and including `zxid`. One call can cover several appends, and under load, later
   * ones are always still pending.
   */
  onDurable(zxid: Zxid): void;
}

/** What `zab.ts` exports. */
export interface Zab {
  createLeader(host: LeaderHost): ZabLeader;
  createFollower(host: FollowerHost): ZabFollower;
}
