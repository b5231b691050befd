/**
 * Steps of an ensemble scenario that wait for a condition. A fault that is triggered by a condition hits the same point
 * in the protocol with every seed, whereas one that is triggered by a time does not.
 */
import { type QuorumEntry, QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT, type SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

/** Resolves after the next event at which the condition holds, and before the event that follows it. */
function untilEvent(zoo: SimulatedEnsemble, condition: (event: SimulationEvent) => boolean): Promise<void> {
  return new Promise((resolve) => {
    const stopListening = zoo.simulation.onEvent((event) => {
      if (!condition(event)) return;
      stopListening();
      resolve();
    });
  });
}

/** Resolves when the next fsync of the server's transaction log completes. */
export function untilLogFsync(zoo: SimulatedEnsemble, server: string): Promise<void> {
  return untilEvent(zoo, (event) => event.kind === 'sync' && event.machine === server && event.path.includes('/log.'));
}

/**
 * Resolves when a packet of this type has been sent to the server, and is still in flight. It sees only the connections
 * that are opened after the call.
 */
export function untilPacketSent(zoo: SimulatedEnsemble, { to, type }: Pick<QuorumEntry, 'to' | 'type'>): Promise<void> {
  const transcript = new QuorumTranscript(zoo.simulation, QUORUM_PORT);
  return untilEvent(zoo, () => transcript.entries.some((entry) => entry.to === to && entry.type === type));
}

/** Resolves when the server has left its role and is looking for a leader. */
export function untilLooking(zoo: SimulatedEnsemble, id: number): Promise<void> {
  return untilEvent(zoo, () => zoo.member(id).state === 'looking');
}

/** Partitions a running follower from all other machines, and resolves once it has noticed. */
export async function disconnectFollower(zoo: SimulatedEnsemble, id: number): Promise<void> {
  const { network } = zoo.simulation;
  const { machine, leader } = zoo.member(id);
  network.breakConnections(machine.name, `zoo${leader}`);
  // A partition would hold up the reset too.
  await untilLooking(zoo, id);
  network.isolate(machine.name);
}
