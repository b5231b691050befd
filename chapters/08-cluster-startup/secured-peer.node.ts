/** Creates a `QuorumPeer` on the real network, with the TLS and SASL that its configuration asks for. */
import type { World } from '#00-introduction/world.js';
import type { PeerConfiguration } from '#08-cluster-startup/configuration.js';
import { serversOf } from '#08-cluster-startup/members-only-network.node.js';
import { QuorumPeer, type QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import { quorumNetwork } from '#08-cluster-startup/secure-networks.node.js';

/** @throws {ConfigError} a key store or trust store cannot be used */
export function securedPeer(world: World, configuration: PeerConfiguration, options: QuorumPeerOptions): QuorumPeer {
  const network = quorumNetwork(world, configuration, () => serversOf(peer.membership));
  const peer: QuorumPeer = new QuorumPeer({ ...world, network }, configuration, options);
  return peer;
}
