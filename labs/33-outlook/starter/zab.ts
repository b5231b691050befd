/**
 * The capstone: Zab's discovery, synchronization and broadcast, for the leader and the follower, in one file.
 * `capstone/zab-api.ts` defines the messages, the storage and the host.
 *
 * @apache server.quorum.Leader, server.quorum.LearnerHandler, server.quorum.Follower
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import {
  epochZxid,
  type FollowerHost,
  type FollowerMessage,
  type LeaderHost,
  type LeaderMessage,
  NO_ZXID,
  type ServerId,
  type Txn,
  type ZabFollower,
  type ZabLeader,
  type Zxid,
} from '#33-outlook/capstone/zab-api.js';

/**
 * Called when the election has chosen this server. Begin with `steps/01-replicate-a-write.mdx`, in which nothing fails.
 *
 * @lab 33.1
 */
export function createLeader(host: LeaderHost): ZabLeader {
  throw new Error('lab 33.1 is not written yet: createLeader');
}

/**
 * Called when this server has connected to the one that it believes to be the leader. The follower speaks first.
 *
 * @lab 33.1
 */
export function createFollower(host: FollowerHost): ZabFollower {
  throw new Error('lab 33.1 is not written yet: createFollower');
}
