/**
 * A member that is sent a snapshot for the whole ensemble: it steps down as the leader, and keeps the snapshot for its next
 * epoch. What happens there is in `29-zab/member/ensemble-restore.ts`.
 */
import type { Timer, World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import type { Role, Roles } from '#08-cluster-startup/role.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import { EnsembleRestore, RestoreError } from '#29-zab/member/ensemble-restore.js';
import type { Database } from '#32-storage/database.js';

interface Peer {
  readonly world: World;
  readonly configuration: PeerConfiguration;
  readonly database: Database;
  readonly state: PeerState;
  readonly currentVote: Vote | null;
  /** Null while it serves nobody. */
  readonly server: object | null;
}

export class MemberRestore {
  /** From the moment when this server steps down until it is known what has come of it. */
  pending: EnsembleRestore | null = null;
  private readonly peer: Peer;
  private leader: Role | null = null;

  constructor(peer: Peer) {
    this.peer = peer;
  }

  /** @returns the same roles; that of a leader can be ended from here */
  wrapRoles(roles: Roles): Roles {
    return {
      ...roles,
      leading: (vote) => {
        this.leader = roles.leading(vote);
        return this.leader;
      },
    };
  }

  /** Null when this server leads, and serves. */
  get rejectionReason(): string | null {
    const { state, server, currentVote } = this.peer;
    if (state === 'leading' && server !== null && this.pending === null) return null;
    if (state === 'leading' || currentVote === null) return 'The ensemble has no leader that serves; try again later';
    return `Server ${currentVote.leader} leads: send the snapshot there, and all servers take it over`;
  }

  /** @throws {RecoveryError | RestoreError} (as a rejection) */
  async run(snapshot: SnapshotFileName): Promise<Zxid> {
    const { peer } = this;
    this.requireLeading();
    const data = await peer.database.readReplacementAsync(snapshot);
    // The state may have changed during the read.
    this.requireLeading();
    const restore = new EnsembleRestore(data);
    const { server, peer: quorumConfig } = peer.configuration;
    // While it leads, it is for that role to give up.
    const scheduleElectionTimeout = (): Timer =>
      peer.world.clock.schedule(quorumConfig.initLimitTicks * server.tickTimeMs, () => {
        if (peer.state === 'looking') this.abort('No leader was elected');
        else timer = scheduleElectionTimeout();
      });
    let timer = scheduleElectionTimeout();
    peer.world.log.info('no longer leading: the next epoch is to begin with a snapshot that somebody has sent');
    this.pending = restore;
    this.leader?.stop();
    try {
      return await restore.outcome;
    } finally {
      timer.cancel();
      this.pending = null;
    }
  }

  private requireLeading(): void {
    const { rejectionReason } = this;
    if (rejectionReason !== null) throw new RestoreError(rejectionReason);
  }

  abort(reason: string): void {
    void this.pending?.abort(reason);
    this.pending = null;
  }
}
