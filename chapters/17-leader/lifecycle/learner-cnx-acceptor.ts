/**
 * Opens the ports on which a leader or an observer master accepts learners.
 *
 * @apache server.quorum.Leader.LearnerCnxAcceptor
 */
import type { Address, Connection, Listener } from '#00-introduction/world.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

/**
 * Listens on each of this server's quorum addresses. One is enough, since the others may be on a network that is down.
 * @param port default: the quorum port in this server's line of the configuration
 * @throws {NetworkError} (as a rejection) if it cannot listen on any address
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

/**
 * Like `listenForLearners`, but reports a failure late. As a candidate, this server would win the next election too, so
 * it sits out until its followers have held one.
 */
export async function listenOrBackOff(
  member: EnsembleMember,
  leadership: Leadership,
  onConnection: (connection: Connection) => void,
): Promise<Listener[]> {
  try {
    return await listenForLearners(member, onConnection);
  } catch (error) {
    const timer = member.world.clock.schedule(leaderTimeouts(member).listenBackoffMs, () => leadership.end());
    await leadership.ended.finally(() => timer.cancel());
    throw error;
  }
}

function listenAddresses({ id, verifier, quorumSettings }: EnsembleMember, port?: number): Address[] {
  const serverAddresses = verifier.allMembers.get(id)?.addresses ?? [];
  const addresses = serverAddresses.map(({ quorum }) => (port === undefined ? quorum : { ...quorum, port }));
  if (!quorumSettings.quorumListenOnAllIps) return addresses;
  return [...new Set(addresses.map(({ port }) => port))].map((port) => ({ host: '', port }));
}
