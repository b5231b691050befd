/**
 * A server that cannot write an epoch file has promised nothing yet, so it returns to the election, as Apache's does. Every
 * other `DiskError` in a role stops the server.
 */
import { DiskError } from '#00-introduction/world.js';
import type { Roles } from '#08-cluster-startup/role.js';
import type { Vote } from '#14-leader-election/vote.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember, Role } from '#29-zab/member/ensemble-member.js';
import { deferred } from '#runtime/deferred.js';

const EPOCH_FILE = /\/(accepted|current)Epoch[^/]*$/;

export function survivingEpochWriteErrors(roles: Roles, peer: { readonly member: EnsembleMember }): Roles {
  return {
    leading: (vote) => guard(roles.leading(vote), vote, peer.member),
    following: (vote) => guard(roles.following(vote), vote, peer.member),
    observing: (vote) => guard(roles.observing(vote), vote, peer.member),
  };
}

function guard(role: Role, { state }: Vote, member: EnsembleMember): Role {
  const { world, database, epochs } = member;
  const pause = deferred();
  const recover = async (error: unknown): Promise<void> => {
    const mayVote = epochOf(database.lastAppendedZxid) <= epochs.current;
    if (!(error instanceof DiskError && EPOCH_FILE.test(error.path) && mayVote)) throw error;
    world.log.warn(`stopped ${state}: ${error.message}`);
    if (state !== 'leading') return;
    // This server would win the next election too, so it lets its followers hold one first.
    const timer = world.clock.schedule(leaderTimeouts(member).listenBackoffMs, pause.resolve);
    await pause.promise;
    timer.cancel();
  };
  const stop = (): void => {
    pause.resolve();
    role.stop();
  };
  return { run: () => role.run().catch(recover), stop };
}
