/**
 * One server's view of the membership: the committed configuration and, during a reconfiguration, the proposed one.
 *
 *     committed {1 2 3}                        requires a quorum of {1 2 3}
 *     committed {1 2 3}, proposed {3 4 5}      requires a quorum of {1 2 3} and a quorum of {3 4 5}
 *     committed {3 4 5}                        requires a quorum of {3 4 5}
 *
 * Servers cannot all switch at the same instant. While one already uses the new configuration, another may not have
 * received it, and a third may be down. A transition period therefore requires a joint quorum of both configurations.
 *
 * Invariants: any two quorums intersect, whichever configurations their servers use; and this server never relies on a
 * configuration that a power loss could undo.
 *
 * @apache server.quorum.QuorumPeer#setQuorumVerifier, server.quorum.QuorumPeer#setLastSeenQuorumVerifier
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { formatAddress, type PeerRole, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { isLoopback, isWildcard } from '#runtime/network-error.js';

/** Durable storage for configurations. Once a call returns, a power loss cannot undo it. */
export interface ConfigurationStore {
  /** @throws {DiskError} */
  saveProposed(configuration: QuorumVerifier): void;
  /** @throws {DiskError} */
  saveCommitted(configuration: QuorumVerifier): void;
}

/** For `validateReconfig`: skips the version check. */
export const ANY_CONFIG_VERSION = -1n;

/**
 * A `QuorumVerifier` that requires a joint quorum during a reconfiguration. Its other members, except for `allMembers`,
 * describe the committed configuration.
 */
export class Membership implements QuorumVerifier {
  private current: QuorumVerifier;
  /** Always has a later version than `current`. */
  private next: QuorumVerifier | null;
  private readonly store: ConfigurationStore;
  /** Called with the previous configuration after a new one has taken effect. */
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

  /** A later configuration that was proposed, and may already be committed on other servers; null if there is none. */
  get proposed(): QuorumVerifier | null {
    return this.next;
  }

  get latest(): QuorumVerifier {
    return this.next ?? this.current;
  }

  // ------------------------------------------------------------------------------------- reconfiguration

  /**
   * Whether these servers are enough to elect a leader or commit a transaction. While a configuration is proposed,
   * each of the other servers may be using either one, and all of them must accept the set as a quorum. Nothing more
   * is required. Every configuration has its own quorum rule, which need not be a majority.
   *
   * @lab 25.1
   */
  containsQuorum(ids: ReadonlySet<ServerId>): boolean {
    throw new Error('lab 25.1 is not written yet: Membership.containsQuorum');
  }

  /**
   * Records the leader's newest configuration, which this server is about to acknowledge. Afterward, `proposed` is
   * that configuration if its version is later than the committed one's, and null otherwise. An earlier proposal never
   * survives, whatever its version: a quorum elected this leader without knowing it, so it was never committed.
   *
   * Other servers rely on the acknowledgment, so no change may take effect before it is durable: a `Membership` that is
   * constructed from what `store` holds must have the same two configurations. A version identifies a configuration,
   * and the leader repeats its newest one on every connection. Each save costs an fsync, so avoid needless ones.
   *
   * @lab 25.2
   */
  propose(configuration: QuorumVerifier): void {
    throw new Error('lab 25.2 is not written yet: Membership.propose');
  }

  /**
   * Makes a configuration the committed one, with the same durability as `propose`. This server may have missed its
   * proposal, or may already know of a later one, which stays pending. `onChange` is called once, and must find the
   * change complete. A configuration whose version is not later than the committed one's is stale and changes nothing.
   *
   * @lab 25.3
   */
  activate(configuration: QuorumVerifier): void {
    throw new Error('lab 25.3 is not written yet: Membership.activate');
  }

  /**
   * Validates a client's reconfiguration on the leader. Only one change may be in progress, because with a third
   * configuration two quorums could be disjoint. The new configuration must also have a quorum as soon as it is
   * proposed, or all writes would wait for servers that may never connect.
   * @param expectedVersion the version that the client expects to be committed, or `ANY_CONFIG_VERSION`
   * @param synced the servers that currently log proposals, including this one
   * @param build derives the new configuration from the committed one; it throws if the client's request is invalid
   * @returns the new configuration, which is not proposed yet
   * @throws {KeeperException} in this order of precedence: ReconfigInProgress; BadVersion if the committed version
   * differs; any error from `build`; NewConfigNoQuorum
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
   * The server that leads once the proposed configuration is committed. If none is proposed, it is the current leader.
   *
   * A server can lead only if it has nonzero weight in the new configuration. The current leader stays if it can, unless
   * its quorum addresses change (`hasSameQuorumAddresses`). Otherwise a successor avoids an election: of the followers
   * in `acknowledged` that can lead, the most up-to-date one, with the highest ID breaking a tie. If there is none, the
   * result is the current leader.
   * @param leader the current leader
   * @param acknowledged the last zxid that each follower has on disk. It has no entry for the leader
   * @lab 25.5
   */
  designatedLeader(leader: ServerId, acknowledged: ReadonlyMap<ServerId, Zxid>): ServerId {
    throw new Error('lab 25.5 is not written yet: Membership.designatedLeader');
  }

  // ------------------------------------------------------------------------ the committed configuration

  /** A server's role. One that is not in the configuration acts as a non-voting follower until it is added. */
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

  /**
   * Includes servers that are only proposed, because one of them may have been elected and its address is then needed.
   */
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
 * Whether a server has the same quorum addresses (the `quorum` field of each of its addresses) in both configurations.
 * The order of the addresses does not matter. The server is a member of `after`; if it is new, the result is false.
 *
 * @lab 25.5
 */
export function hasSameQuorumAddresses(id: ServerId, previous: QuorumVerifier, after: QuorumVerifier): boolean {
  throw new Error('lab 25.5 is not written yet: hasSameQuorumAddresses');
}

/**
 * Returns the servers after a change, in any order: all of `joining`, and those of `servers` that are neither leaving
 * nor replaced. A joining server replaces any server with the same ID, whether or not that ID is also leaving, which is
 * how a server's role or ports are changed. Removing an unknown server has no effect.
 *
 * A joining server must not share an address (`addressesOf`) with any other server in the result.
 * @throws {KeeperException} BadArguments if it does
 * @lab 25.6
 */
export function applyMembershipChange(
  servers: Iterable<QuorumServer>,
  leaving: readonly ServerId[],
  joining: readonly QuorumServer[],
): QuorumServer[] {
  throw new Error('lab 25.6 is not written yet: applyMembershipChange');
}

/** A server's addresses, except wildcard and loopback ones, which mean something different on each machine. */
export const addressesOf = ({ addresses, clientAddress }: QuorumServer): string[] =>
  [...addresses.flatMap(({ quorum, election }) => [quorum, election]), ...(clientAddress ? [clientAddress] : [])]
    .filter(({ host }) => !isWildcard(host) && !isLoopback(host))
    .map(formatAddress);
