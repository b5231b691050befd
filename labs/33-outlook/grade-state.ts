/** The state of the model in which the capstone is graded: servers, their disks, and the connections between them. */
import {
  epochOf,
  type FollowerMessage,
  type LeaderMessage,
  NO_ZXID,
  type ServerId,
  type Snapshot,
  type ZabFollower,
  type ZabLeader,
  type Zxid,
  zxid,
} from '#33-outlook/capstone/zab-api.js';
import { sid } from '../runner/checks/quorum-kinds.js';

export interface Server {
  readonly id: number;
  /** The ID that the student's code sees. */
  readonly sid: ServerId;
  /** 0 for a server without a vote. */
  readonly weight: number;
  acceptedEpoch: bigint;
  currentEpoch: bigint;
  /** Every transaction, including those in the snapshot. The counts are lengths of its prefixes. */
  history: Zxid[];
  snapshotCount: number;
  durableCount: number;
  deliveredCount: number;
  isServing: boolean;
  role: Term | Following | null;
}

/** One server's time as leader. */
export interface Term {
  readonly kind: 'leader';
  readonly server: Server;
  machine: ZabLeader | null;
  /** Null until the leader has revealed its choice. */
  epoch: bigint | null;
  /** The length of the history with which the term started. */
  readonly initialCount: number;
  /** The history, which outlives the term because its messages do. */
  readonly history: Zxid[];
  /** The accepted epoch of each server that the leader has heard from, including itself. */
  readonly acceptedEpochs: Map<number, bigint>;
  /** The servers that have promised the epoch to this leader, and how their histories compare with its own. */
  readonly promises: Map<number, 'behind' | 'ahead'>;
  readonly newLeaderAcks: Set<number>;
  /** The connections on which the leader has received FOLLOWERINFO. */
  readonly connections: Map<number, Connection>;
  /** The followers that the leader has disconnected during the current event. */
  readonly disconnected: number[];
}

export interface Following {
  readonly kind: 'follower';
  machine: ZabFollower | null;
  readonly connection: Connection;
}

/** Ends a stream of messages. */
export const CLOSE = { type: 'CLOSE' } as const;

export interface Connection {
  readonly term: Term;
  readonly follower: Server;
  readonly toLeader: (FollowerMessage | typeof CLOSE)[];
  readonly toFollower: (LeaderMessage | typeof CLOSE)[];
  /** The types of the messages that each side has sent and received. An ACK of NEWLEADER is `ACK NEWLEADER`. */
  readonly sent: Set<string>;
  readonly received: Set<string>;
  /** The follower's accepted epoch and history when it connected. */
  readonly acceptedEpoch: bigint;
  readonly history: readonly Zxid[];
  /** What a correct follower has after all messages that the leader has sent, as prefixes of the leader's history. */
  proposedCount: number;
  committedCount: number;
  /** The length of the follower's history after DIFF or TRUNC, if that is more than the leader had delivered. Otherwise 0. */
  wronglyKeptCount: number;
  /** The proposals that the follower has received, and neither acknowledged nor seen committed. */
  readonly unacknowledged: Zxid[];
  /** The last proposal that the follower has acknowledged, and the last COMMIT that it has received. */
  ackedZxid: Zxid;
  commitZxid: Zxid;
}

export interface ModelSnapshot extends Snapshot {
  readonly history: readonly Zxid[];
}

/** The initial state of an ensemble. Zxids are written as `epoch:counter`, and histories as `1:1 1:2`. */
export interface Scenario {
  /** Server 1 comes first. */
  readonly servers: readonly ServerSetup[];
  /** Default: nothing is committed. */
  readonly committed?: string;
  /** The size of every transaction. Default: 0. */
  readonly txnBytes?: number;
}

export interface ServerSetup {
  /** Default: the server's number. */
  readonly sid?: ServerId;
  readonly history?: string;
  /** Default: the epoch of the last transaction. */
  readonly currentEpoch?: number;
  /** Default: the current epoch. */
  readonly acceptedEpoch?: number;
  /** Default: 1. */
  readonly weight?: number;
  /** How many transactions exist only as a snapshot. Default: 0. */
  readonly snapshotCount?: number;
}

export function createServer(id: number, setup: ServerSetup): Server {
  const history = parseHistory(setup.history);
  const currentEpoch = BigInt(setup.currentEpoch ?? epochOf(lastOf(history)));
  return {
    id,
    sid: setup.sid ?? sid(id),
    weight: setup.weight ?? 1,
    acceptedEpoch: BigInt(setup.acceptedEpoch ?? currentEpoch),
    currentEpoch,
    history,
    snapshotCount: setup.snapshotCount ?? 0,
    durableCount: history.length,
    deliveredCount: history.length,
    isServing: false,
    role: null,
  };
}

export const connectionOf = ({ role }: Server): Connection | null =>
  role?.kind === 'follower' ? role.connection : null;

export const lastOf = (history: readonly Zxid[]): Zxid => history.at(-1) ?? NO_ZXID;

/** Only runs that end at their first violation have longer histories. */
const LONG_HISTORY = 50;

/** Every append is checked, so long histories that differ do so at their end, and only that is compared. */
export function isPrefix(prefix: readonly Zxid[], history: readonly Zxid[]): boolean {
  const start = prefix.length > LONG_HISTORY ? prefix.length - 2 : 0;
  return prefix.slice(start).every((each, index) => each === history[start + index]);
}

/** The order of Zab's election: by current epoch, then by last zxid. */
export const isMoreRecent = (one: Pick<Server, 'currentEpoch' | 'history'>, other: typeof one): boolean =>
  one.currentEpoch === other.currentEpoch
    ? lastOf(one.history) > lastOf(other.history)
    : one.currentEpoch > other.currentEpoch;

export const parseHistory = (text = ''): Zxid[] =>
  [...text.matchAll(/(\d+):(\d+)/g)].map(([, epoch, counter]) =>
    zxid((BigInt(epoch ?? 0) << 32n) + BigInt(counter ?? 0)),
  );

export const formatZxid = (value: Zxid): string => `${epochOf(value)}:${value & 0xffff_ffffn}`;

/** A long history shows only the ends of each stretch of consecutive zxids. */
export function formatHistory(history: readonly Zxid[]): string {
  const isInner = (each: Zxid, index: number): boolean =>
    history.length > LONG_HISTORY && history[index - 1] === each - 1n && history[index + 1] === each + 1n;
  const text = history.map((each, index) => (isInner(each, index) ? '…' : formatZxid(each))).join(' ');
  return `[${text.replace(/…( …)+/g, '…')}]`;
}

export function formatMessage(message: LeaderMessage | FollowerMessage): string {
  switch (message.type) {
    case 'FOLLOWERINFO':
      return `FOLLOWERINFO(accepted ${message.acceptedEpoch})`;
    case 'ACKEPOCH':
      return `ACKEPOCH(current ${message.currentEpoch}, last ${formatZxid(message.lastZxid)})`;
    case 'LEADERINFO':
    case 'NEWLEADER':
      return `${message.type}(${message.epoch})`;
    case 'SNAP':
      return `SNAP(${formatZxid(message.snapshot.zxid)})`;
    case 'PROPOSAL':
      return `PROPOSAL(${formatZxid(message.txn.zxid)})`;
    default:
      return 'zxid' in message ? `${message.type}(${formatZxid(message.zxid)})` : message.type;
  }
}
