/** The results of `status`, as a method and as a command of `--test`. */

/** The result of `RunningServer.status`. */
export interface ServerStatus {
  readonly state: 'standalone' | 'down';
  readonly isPartitioned: boolean;
  /** The number of client connections. */
  readonly connections: number;
  /** The open sessions. Empty while the server is down. */
  readonly sessionIds: readonly bigint[];
}

/** The result of `RunningEnsemble.status`. */
export interface EnsembleStatus {
  /** The leader's ID, or null if there is none. */
  readonly leader: number | null;
  readonly members: readonly EnsembleMemberStatus[];
  /** The open sessions. Empty while no member is serving clients. */
  readonly sessionIds: readonly bigint[];
}

export interface EnsembleMemberStatus {
  readonly id: number;
  readonly state: MemberState;
  readonly isPartitioned: boolean;
  /** The number of client connections. */
  readonly connections: number;
  /** Null while the member is down. */
  readonly pid: number | null;
}

/** A member has its role only once it serves clients. */
export type MemberState = 'down' | 'starting' | 'looking' | 'syncing' | 'leader' | 'follower' | 'observer';
