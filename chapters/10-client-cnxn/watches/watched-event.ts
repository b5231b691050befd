/** The types of watch events and watchers. */
import type { EventTypeName, KeeperStateName } from '#06-network-protocol/event-types.js';
import type { Zxid } from '#06-network-protocol/ids.js';

/**
 * A change to a watched node, or to the state of the session.
 *
 * @apache WatchedEvent
 */
export interface WatchedEvent {
  /** What happened to the node, such as `NodeDataChanged`. `None` for a session event. */
  readonly type: EventTypeName;
  /** The connection state. For a session event, this is the new state. */
  readonly state: KeeperStateName;
  /** The node's path, relative to the client's chroot. Null when `type` is `None`. */
  readonly path: string | null;
  /**
   * The transaction that triggered a node event, if the server names it, as ZooKeeper 3.9 does. It is not enumerable,
   * because `JSON.stringify` rejects a bigint.
   */
  readonly zxid?: Zxid;
}

/** @param zxid from the notification's header, where -1 means unknown */
export function nodeEvent(type: EventTypeName, path: string, zxid?: Zxid): WatchedEvent {
  const event: WatchedEvent = { type, state: 'SyncConnected', path };
  return zxid === undefined || zxid === -1n ? event : Object.defineProperty(event, 'zxid', { value: zxid });
}

/**
 * A callback for watch events and session events. Events are delivered in the order in which they occurred, after the
 * results of all requests that were answered before them. If a watcher throws, or an async watcher rejects, the error
 * is logged and the other watchers are still called.
 *
 * @apache Watcher
 */
export type Watcher = (event: WatchedEvent) => void;
