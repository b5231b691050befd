/**
 * Who is in the ensemble, as one server knows it: the configuration in force, and another one, while there is one that was
 * proposed.
 *
 *     in force {1 2 3}                        a quorum of {1 2 3} decides
 *     in force {1 2 3}, proposed {3 4 5}      a quorum of {1 2 3} and a quorum of {3 4 5}, both
 *     in force {3 4 5}                        a quorum of {3 4 5} decides
 *
 * No moment is the same for all servers. While one goes by the new configuration already, another one may have heard nothing
 * of it, and a third one may be down. So there is a time in between, in which nothing is decided without both.
 *
 * Invariants: of any two sets of servers that may decide, whichever configurations they go by, one server is in both; and
 * nothing that this server goes by can be forgotten in a power cut.
 *
 * @apache server.quorum.QuorumPeer#setQuorumVerifier, server.quorum.QuorumPeer#setLastSeenQuorumVerifier
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { formatAddress, type PeerRole, type QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { isLoopback, isWildcard } from '#runtime/network-error.js';

/** Where a server keeps its configurations. When a call returns, a power cut can't undo it. */
export interface ConfigurationStore {
  /** @throws {DiskError} */
  saveProposed(configuration: QuorumVerifier): void;
  /** @throws {DiskError} */
  saveCommitted(configuration: QuorumVerifier): void;
}

/** For `validateReconfig`: whatever the version is. */
export const ANY_CONFIG_VERSION = -1n;

/** Asked for a quorum, it wants one of each configuration that counts. All else that it says is of the one in force. */
export class Membership implements QuorumVerifier {
  private current: QuorumVerifier;
  /** Always of a later version than `current`. */
  private next: QuorumVerifier | null;
  private readonly store: ConfigurationStore;
  /** Is told that another configuration is in force, and which one was before. */
  private readonly onChange: (previous: QuorumVerifier) => void;

  constructor(
    committed: QuorumVerifier,
    proposed: QuorumVerifier | null,
    store: ConfigurationStore,
    onChange: (previous: QuorumVerifier) => void = () => {},
  ) {
    this.current = committed;
    this.next = proposed !== null && proposed.version > committed.version ? proposed : null;
    this.store = store;
    this.onChange = onChange;
  }

  get committed(): QuorumVerifier {
    return this.current;
  }

  /** One that was proposed later, and may be in force elsewhere; null when there is none. */
  get proposed(): QuorumVerifier | null {
    return this.next;
  }

  get latest(): QuorumVerifier {
    return this.next ?? this.current;
  }

  // -------------------------------------------------------------------------------------------- a change

  /**
   * Whether these servers may decide for all: by the configuration in force, and if another one is proposed, by that one as
   * well. What one of them lacks the other one can't make up for.
   * @lab 25.1
   */
  containsQuorum(ids: ReadonlySet<ServerId>): boolean {
    throw new Error('lab 25.1 is not written yet: Membership.containsQuorum');
  }

  /**
   * A leader has named its newest configuration, and this server is about to say that it knows it. From then on others count
   * on that, so it is kept (`store`) before it counts here.
   *
   * The leader's word takes the place of whatever was proposed before, also of something later: a quorum has elected this
   * leader, and knows nothing of it, so it was never agreed to. If the leader names what is in force here, or something
   * older, nothing is proposed any more. What is known already needs no writing.
   * @lab 25.2
   */
  propose(configuration: QuorumVerifier): void {
    throw new Error('lab 25.2 is not written yet: Membership.propose');
  }

  /**
   * A configuration is agreed to. It is kept, then it is in force, and then `onChange` is told which one was before. What was
   * proposed later than this one stays proposed. An older one than that in force comes too late and changes nothing, and
   * neither does the same.
   * @lab 25.3
   */
  activate(configuration: QuorumVerifier): void {
    throw new Error('lab 25.3 is not written yet: Membership.activate');
  }

  /**
   * A client wants another configuration, and this server leads. There can be one change at a time: with a third
   * configuration two sets could decide that have no server in common. And the new one must be able to decide as soon as it is
   * proposed, or all writes would wait for servers that may never come.
   * @param expectedVersion the version that the client wants to change, or `ANY_CONFIG_VERSION`
   * @param synced the servers that log what is proposed, this one included
   * @param build is given what is in force, and makes the new one; what it throws is the client's mistake
   * @returns the new one, which is not proposed yet
   * @throws {KeeperException} ReconfigInProgress; BadVersion, if another version is in force; NewConfigNoQuorum. In this order,
   *   and what `build` throws comes before the last
   * @lab 25.4
   */
  validateReconfig(
    expectedVersion: bigint,
    synced: ReadonlySet<ServerId>,
    build: (committed: QuorumVerifier) => QuorumVerifier,
  ): QuorumVerifier {
    throw new Error('lab 25.4 is not written yet: Membership.validateReconfig');
  }

  /**
   * Who leads once the proposed configuration is in force; while none is proposed, the present leader.
   *
   * The present one goes on if its vote has a weight in the new configuration, and the others find it there where they find it
   * now (`hasSameQuorumAddresses`). Otherwise somebody is named, to save an election: a server whose vote has a weight there, and of
   * these the one that has acknowledged the latest transaction. Of several, the one with the largest id.
   * @param leader the present one
   * @param acknowledged the last transaction that each follower has on disk
   * @lab 25.5
   */
  designatedLeader(leader: ServerId, acknowledged: ReadonlyMap<ServerId, Zxid>): ServerId {
    throw new Error('lab 25.5 is not written yet: Membership.designatedLeader');
  }

  // ------------------------------------------------------------------------- the configuration in force

  /** What a server may do. One that is in no list follows without a vote, until it is added. */
  roleOf(id: ServerId): PeerRole {
    return this.current.allMembers.get(id)?.role ?? 'participant';
  }

  get version(): bigint {
    return this.current.version;
  }

  get votingMembers(): QuorumVerifier['votingMembers'] {
    return this.current.votingMembers;
  }

  get observingMembers(): QuorumVerifier['observingMembers'] {
    return this.current.observingMembers;
  }

  /** Those that are only proposed, too: one of them may have been elected, and has to be found. */
  get allMembers(): QuorumVerifier['allMembers'] {
    if (this.next === null) return this.current.allMembers;
    return new Map([...this.next.allMembers, ...this.current.allMembers]);
  }

  weightOf(id: ServerId): number {
    return this.current.weightOf(id);
  }

  get failuresTolerated(): number {
    return this.current.failuresTolerated;
  }

  toText(): string {
    return this.current.toText();
  }

  equals(other: QuorumVerifier): boolean {
    return this.current.equals(other);
  }
}

/**
 * Whether a server's followers connect to the same place in both configurations (`quorum` of its addresses). In which order
 * several addresses stand makes no difference.
 * @lab 25.5
 */
export function hasSameQuorumAddresses(id: ServerId, previous: QuorumVerifier, after: QuorumVerifier): boolean {
  throw new Error('lab 25.5 is not written yet: hasSameQuorumAddresses');
}

/**
 * The servers of an ensemble after some have left, and then others have joined. To let somebody go who is not there changes
 * nothing. Who joins takes the place of the server with the same number, whether that has left or not: so a server is given
 * another role, or other ports.
 *
 * Nobody may join where somebody else is. Two servers that are there in the end, and one of which has joined, must have no
 * address in common (`addressesOf`).
 * @throws {KeeperException} BadArguments: they have
 * @lab 25.6
 */
export function applyMembershipChange(
  servers: Iterable<QuorumServer>,
  leaving: readonly ServerId[],
  joining: readonly QuorumServer[],
): QuorumServer[] {
  throw new Error('lab 25.6 is not written yet: applyMembershipChange');
}

/** Where a server can be reached, but for what means another place on each machine. */
export const addressesOf = ({ addresses, clientAddress }: QuorumServer): string[] =>
  [...addresses.flatMap(({ quorum, election }) => [quorum, election]), ...(clientAddress ? [clientAddress] : [])]
    .filter(({ host }) => !isWildcard(host) && !isLoopback(host))
    .map(formatAddress);
