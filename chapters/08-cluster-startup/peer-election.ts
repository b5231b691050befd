/**
 * Wires Fast Leader Election to a peer: builds the election and its connection manager from the peer's configuration.
 */
import type { World } from '#00-introduction/world.js';
import { ownServerOf, type PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { quorumHandshakeTimeoutMs } from '#08-cluster-startup/config/peer-config.js';
import type { Election } from '#08-cluster-startup/role.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { ExtendedElection } from '#15-fast-leader-election/extensions/extended-election.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import { QuorumCnxManager, type QuorumCnxOptions } from '#15-fast-leader-election/quorum-cnx-manager.js';

export interface FastElectingPeer extends ElectingPeer {
  readonly world: World;
  readonly configuration: PeerConfiguration;
  /** The election records here when each member last sent a message from its configured address. */
  readonly lastVerifiedVotesMs: Map<ServerId, number>;
}

/** Starts listening on the election port immediately. `lookForLeader` waits until the port is bound. */
export function createFastLeaderElection(peer: FastElectingPeer): Election {
  const { world, configuration } = peer;
  const { minNotificationIntervalMs, maxNotificationIntervalMs } = configuration.peer;
  const election = new ExtendedElection(
    world,
    peer,
    (owner) => new QuorumCnxManager(world, connectionOptions(peer), owner),
    { minNotificationIntervalMs, maxNotificationIntervalMs },
  );
  const listening = election.start();
  // A bind failure is reported by `lookForLeader`, which awaits this promise.
  listening.catch(() => {});
  return {
    async lookForLeader() {
      await listening;
      return election.lookForLeader();
    },
    shutdown: () => election.shutdown(),
  };
}

function connectionOptions(electingPeer: FastElectingPeer): QuorumCnxOptions {
  const { world, id, membership, configuration, lastVerifiedVotesMs } = electingPeer;
  const { peer, server } = configuration;
  // A joining or removed server appears only in its own configuration, but it must still be reachable.
  const self = membership.committed.allMembers.get(id) ?? ownServerOf(configuration);
  return {
    id,
    electionAddresses: self?.addresses.map(({ election }) => election) ?? [],
    quorumListenOnAllIPs: peer.quorumListenOnAllIps,
    multiAddressEnabled: peer.multiAddressEnabled,
    connectTimeoutMs: peer.connectionTimeoutMs,
    handshakeTimeoutMs: quorumHandshakeTimeoutMs(peer, server.tickTimeMs),
    reachabilityTimeoutMs: peer.multiAddressReachabilityCheckTimeoutMs,
    bindRetries: peer.electionPortBindRetry,
    onVerifiedMessage: (sender) => lastVerifiedVotesMs.set(sender, world.clock.monotonicMs()),
  };
}
