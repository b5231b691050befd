/** Partition leader election: computes a partition's next state after brokers join or leave. */
import { NO_LEADER, type PartitionState } from '#24-kafka-and-dubbo/kafka-layout.js';

/**
 * Only an in-sync replica may lead. If none is alive, the partition has no leader until one returns, because any other
 * replica could be missing acknowledged writes.
 * @param current null for a new partition, where every replica is trivially in sync
 * @param replicas the assigned brokers, with the preferred leader first
 * @returns null if the state does not change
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
  // A new partition gets no state until one of its replicas is alive.
  if (!current && leader === NO_LEADER) return null;
  if (current?.leader === leader && (leader === NO_LEADER || inSync.length === previousIsr.length)) return null;
  const leaderEpoch = current ? current.leaderEpoch + 1 : 0;
  // If the whole ISR is down, keep it: those are the brokers to wait for.
  return { leader, leaderEpoch, inSync: leader === NO_LEADER ? previousIsr : inSync, controllerEpoch };
}
