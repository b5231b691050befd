/** Creates a `QuorumPeer` on the real network, with the TLS and SASL that its configuration asks for. */
import type { World } from '#00-introduction/world.js';
import type { PeerConfiguration } from '#08-cluster-startup/configuration.js';
import { QuorumPeer, type QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import { quorumNetwork } from '#08-cluster-startup/secure-networks.node.js';

/** @throws {ConfigError} a key store or trust store cannot be used */
export function securedPeer(world: World, configuration: PeerConfiguration, options: QuorumPeerOptions): QuorumPeer {
  return new QuorumPeer({ ...world, network: quorumNetwork(world, configuration) }, configuration, options);
}
