/**
 * The leader's side of restoring a whole ensemble from a snapshot: it steps down and keeps the snapshot for its next
 * epoch. `29-zab/member/ensemble-restore.ts` takes over from there.
 */
import type { Timer, World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import type { StepDown } from '#08-cluster-startup/extensions/step-down.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import { initLimitMs } from '#29-zab/member/ensemble-member.js';
import { EnsembleRestore, RestoreError } from '#29-zab/member/ensemble-restore.js';
import type { Database } from '#32-storage/database.js';
import { readBackup } from '#32-storage/restore/read-backup.js';

interface Peer {
  readonly world: World;
  readonly configuration: PeerConfiguration;
  readonly database: Database;
  readonly state: PeerState;
  readonly currentVote: Vote | null;
  /** Null while the peer is not serving clients. */
  readonly server: object | null;
  readonly stepDown: StepDown;
}

export class MemberRestore {
  /** Set from the moment this server steps down until the outcome of the restore is known. */
  pending: EnsembleRestore | null = null;
  private readonly peer: Peer;

  constructor(peer: Peer) {
    this.peer = peer;
  }

  /** Null if this server is the leader and is serving, so it can accept a restore. */
  get rejectionReason(): string | null {
    const { state, server, currentVote } = this.peer;
    if (state === 'leading' && server !== null && this.pending === null) return null;
    if (state === 'leading' || currentVote === null) return 'The ensemble has no serving leader; try again later';
    return `Server ${currentVote.leader} is the leader: send the snapshot there to restore all servers. If it runs Apache ZooKeeper, restore the files instead`;
  }

  /** @throws {RecoveryError | RestoreError} (as a rejection) */
  async run(snapshot: SnapshotFileName): Promise<Zxid> {
    const { peer } = this;
    this.requireLeading();
    const data = await readBackup(peer.world, peer.database, snapshot);
    // The state may have changed during the read.
    this.requireLeading();
    const restore = new EnsembleRestore(data);
    const { server: serverConfig, peer: quorumSettings } = peer.configuration;
    // This timeout only covers the election. Once the server has a role, the role's own timeouts apply.
    const scheduleElectionTimeout = (): Timer =>
      peer.world.clock.schedule(initLimitMs({ quorumSettings, serverConfig }), () => {
        if (peer.state === 'looking') this.abort('No leader was elected');
        else timer = scheduleElectionTimeout();
      });
    let timer = scheduleElectionTimeout();
    this.pending = restore;
    peer.stepDown.quitLeading('the next epoch starts from an uploaded snapshot');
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
