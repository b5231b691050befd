/**
 * The events of a peer's main loop. They are observed at the elections and roles that the loop calls, because the loop
 * itself may be a student's file, which reports nothing and words its log as it likes.
 */
import { createFastLeaderElection } from '#08-cluster-startup/peer-election.js';
import type { QuorumPeer, QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import type { Election, Roles } from '#08-cluster-startup/role.js';
import type { Role } from '#29-zab/member/ensemble-member.js';

export type PeerEvent =
  | { readonly kind: 'election-start' }
  /** A role ended normally, for example because it lost its leader. */
  | { readonly kind: 'role-end' }
  /** A role threw, either when it was created or while it ran. The error may be fatal. */
  | { readonly kind: 'role-failure'; readonly error: unknown };

export type TimedPeerEvent = PeerEvent & { readonly atMs: number };

type Emit = (event: PeerEvent) => void;

/** @returns the options for a peer that emits its events */
export function instrumentPeer(createRoles: (peer: QuorumPeer) => Roles, emit: Emit): QuorumPeerOptions {
  return {
    createElection: (peer) => instrumentElection(createFastLeaderElection(peer), emit),
    roles: (peer) => {
      const roles = createRoles(peer);
      return {
        leading: (vote) => instrumentRole(() => roles.leading(vote), emit),
        following: (vote) => instrumentRole(() => roles.following(vote), emit),
        observing: (vote) => instrumentRole(() => roles.observing(vote), emit),
      };
    },
  };
}

function instrumentElection(election: Election, emit: Emit): Election {
  return {
    lookForLeader: () => {
      emit({ kind: 'election-start' });
      return election.lookForLeader();
    },
    shutdown: () => election.shutdown(),
  };
}

function instrumentRole(createRole: () => Role, emit: Emit): Role {
  const onFailure = (error: unknown): void => emit({ kind: 'role-failure', error });
  const reportingFailure = <T>(call: () => T): T => {
    try {
      return call();
    } catch (error) {
      onFailure(error);
      throw error;
    }
  };
  const role = reportingFailure(createRole);
  return {
    run: () => {
      const running = reportingFailure(() => role.run());
      running.then(() => emit({ kind: 'role-end' }), onFailure);
      // A derived promise would settle one microtask later, which could change the run of a seed.
      return running;
    },
    stop: () => role.stop(),
  };
}
