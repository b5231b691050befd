/** Creates a `QuorumPeer` on the real network, with the TLS and SASL that its configuration asks for. */

import type { World } from '#00-introduction/world.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { startMemberDnsRefresh } from '#08-cluster-startup/network/member-addresses.node.js';
import { type MemberSupplier, serversOf } from '#08-cluster-startup/network/members-only-network.node.js';
import { createQuorumNetwork } from '#08-cluster-startup/network/secure-networks.node.js';
import { QuorumPeer, type QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import { systemResolver } from '#runtime/dns/system-resolver.node.js';

/** @throws {ConfigError} a key store or trust store cannot be used */
export function createSecuredPeer(
  world: World,
  configuration: PeerConfiguration,
  options: QuorumPeerOptions,
): QuorumPeer {
  const members: MemberSupplier = () => serversOf(peer.membership);
  const network = createQuorumNetwork(world, configuration, members);
  const peer: QuorumPeer = new QuorumPeer({ ...world, network }, configuration, options);
  startMemberDnsRefresh(world, systemResolver, members);
  return peer;
}
