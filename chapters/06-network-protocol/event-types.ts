/**
 * The two enums of a WatcherEvent: the event type and the connection state. The names are Apache's, because those are
 * what users write in programs and see in logs.
 *
 * @apache Watcher.Event
 */

/** The last three are never sent over the network. The client generates them when it removes a watch. */
export const EventType = {
  /** Not a node event: the connection state has changed. */
  None: -1,
  NodeCreated: 1,
  NodeDeleted: 2,
  NodeDataChanged: 3,
  NodeChildrenChanged: 4,
  DataWatchRemoved: 5,
  ChildWatchRemoved: 6,
  PersistentWatchRemoved: 7,
} as const;

export type EventType = (typeof EventType)[keyof typeof EventType];
export type EventTypeName = keyof typeof EventType;

/** The state of a client's connection. A server only ever sends SyncConnected. */
export const KeeperState = {
  Disconnected: 0,
  SyncConnected: 3,
  AuthFailed: 4,
  /** Connected to a read-only server that is partitioned from its ensemble. */
  ConnectedReadOnly: 5,
  SaslAuthenticated: 6,
  /** The session has expired. Its ephemeral nodes are deleted, and this client cannot be used again. */
  Expired: -112,
  Closed: 7,
} as const;

export type KeeperState = (typeof KeeperState)[keyof typeof KeeperState];
export type KeeperStateName = keyof typeof KeeperState;

const eventTypes = new Map(Object.entries(EventType).map(([name, code]) => [code as number, name as EventTypeName]));

/** The name of an event type, or undefined for an unknown code. */
export const eventTypeName = (code: number): EventTypeName | undefined => eventTypes.get(code);
