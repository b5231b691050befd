/** Where learners find a server that they can learn from. */
import type { Address, Connection, Listener } from '#00-introduction/world.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

/**
 * One of several addresses may belong to a network that is down; one that works is enough.
 * @param port default: that of the server line, where a leader is expected
 * @throws {NetworkError} (as a rejection) none works
 */
export async function listenForLearners(
  member: EnsembleMember,
  onConnection: (connection: Connection) => void,
  port?: number,
): Promise<Listener[]> {
  const { network, log } = member.world;
  const addresses = listenAddresses(member, port);
  const results = await Promise.allSettled(addresses.map((address) => network.listen(address, onConnection)));
  const listeners: Listener[] = [];
  for (const result of results) {
    if (result.status === 'fulfilled') listeners.push(result.value);
    else log.warn('cannot listen for learners on one of the addresses', result.reason);
  }
  const [first] = results;
  if (listeners.length === 0 && first?.status === 'rejected') throw first.reason;
  return listeners;
}

function listenAddresses({ id, verifier, quorumConfig }: EnsembleMember, port?: number): Address[] {
  const serverAddresses = verifier.allMembers.get(id)?.addresses ?? [];
  const addresses = serverAddresses.map(({ quorum }) => (port === undefined ? quorum : { ...quorum, port }));
  if (!quorumConfig.quorumListenOnAllIps) return addresses;
  return [...new Set(addresses.map(({ port }) => port))].map((port) => ({ host: '', port }));
}
