/** Who is to lead a partition, when brokers have come or gone. */
import { NO_LEADER, type PartitionState } from '#24-kafka-and-dubbo/kafka-layout.js';

/**
 * Only who has all that was written may lead. When no such broker is alive, nobody leads until one is back: any other would
 * begin without what others have been promised.
 * @param current null when the partition is new, and everybody has all there is: nothing
 * @param replicas who has a copy, the one that leads by preference first
 * @returns null when it stays as it is
 * @apache kafka.controller.PartitionStateMachine
 */
export function nextPartitionState(
  current: PartitionState | null,
  replicas: readonly number[],
  liveBrokers: ReadonlySet<number>,
  controllerEpoch: number,
): PartitionState | null {
  const previousIsr = current?.inSync ?? replicas;
  const inSync = previousIsr.filter((id) => liveBrokers.has(id));
  const keepsLeader = current && inSync.includes(current.leader);
  const leader = keepsLeader ? current.leader : (replicas.find((id) => inSync.includes(id)) ?? NO_LEADER);
  // A new partition waits for its first leader.
  if (!current && leader === NO_LEADER) return null;
  if (current?.leader === leader && (leader === NO_LEADER || inSync.length === previousIsr.length)) return null;
  const leaderEpoch = current ? current.leaderEpoch + 1 : 0;
  // When the last ones have gone, it is they who are waited for.
  return { leader, leaderEpoch, inSync: leader === NO_LEADER ? previousIsr : inSync, controllerEpoch };
}
