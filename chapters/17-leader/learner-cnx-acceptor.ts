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
  accept: (connection: Connection) => void,
  port?: number,
): Promise<Listener[]> {
  const { network, log } = member.world;
  const addresses = ownAddresses(member, port);
  const attempts = await Promise.allSettled(addresses.map((address) => network.listen(address, accept)));
  const listeners: Listener[] = [];
  for (const attempt of attempts) {
    if (attempt.status === 'fulfilled') listeners.push(attempt.value);
    else log.warn('cannot listen for learners on one of the addresses', attempt.reason);
  }
  const [first] = attempts;
  if (listeners.length === 0 && first?.status === 'rejected') throw first.reason;
  return listeners;
}

function ownAddresses({ id, verifier, limits }: EnsembleMember, port?: number): Address[] {
  const self = verifier.allMembers.get(id)?.addresses ?? [];
  const addresses = self.map(({ quorum }) => (port === undefined ? quorum : { ...quorum, port }));
  if (!limits.quorumListenOnAllIps) return addresses;
  return [...new Set(addresses.map(({ port }) => port))].map((port) => ({ host: '', port }));
}
