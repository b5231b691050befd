/**
 * Makes a leader step down when no quorum has synchronized within `initLimit`. In Zoowalk only, the time starts over
 * while a follower is receiving data, so that a large snapshot on a slow link does not cause one election after another.
 */
import type { Timer } from '#00-introduction/world.js';
import type { LearnerRegistry } from '#17-leader/learner-registry.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export function enforceInitLimit(member: EnsembleMember, learners: LearnerRegistry, leadership: Leadership): Timer {
  const { clock } = member.world;
  const { initLimitMs } = leaderTimeouts(member);
  const reason = `no quorum has synchronized within initLimit (${member.quorumSettings.initLimitTicks} ticks)`;
  const start = (sinceMs: number): Timer =>
    clock.schedule(Math.max(0, sinceMs + initLimitMs - clock.monotonicMs()), () => {
      const followers = learners.all.filter(({ isFollower }) => isFollower);
      const lastTransferMs = Math.max(...followers.map(({ channel }) => channel.lastTransferMs));
      if (lastTransferMs > sinceMs) timer = start(lastTransferMs);
      else leadership.stepDownWithoutQuorum(reason);
    });
  let timer = start(clock.monotonicMs());
  return { cancel: () => timer.cancel() };
}
