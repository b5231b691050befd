/**
 * Implements `leader.maxTimeToWaitForEpoch`. A new leader waits up to `initLimit` for its voters to connect. If one of
 * them is looking again, that wait is probably in vain, and a new election is quicker.
 *
 * @apache server.quorum.Leader#reportLookingSid
 */
import type { World } from '#00-introduction/world.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import type { StepDown } from '#08-cluster-startup/extensions/step-down.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';

interface Peer {
  readonly world: World;
  readonly configuration: PeerConfiguration;
  readonly epochs: Epochs;
  readonly metrics: MemberMetrics;
  readonly stepDown: StepDown;
}

export class DisloyalVoterCheck {
  private readonly peer: Peer;
  /** The wait lasts until the accepted epoch changes, which it does as soon as a quorum has connected. */
  private wait: { readonly startMs: number; readonly acceptedEpoch: bigint } | null = null;

  constructor(peer: Peer) {
    this.peer = peer;
  }

  onStartLeading(): void {
    const { world, epochs } = this.peer;
    this.wait = { startMs: world.clock.monotonicMs(), acceptedEpoch: epochs.accepted };
  }

  onVoterLooking(id: ServerId): void {
    const { peer, wait } = this;
    const limitMs = peer.configuration.peer.maxTimeToWaitForEpochMs;
    if (limitMs < 0 || wait?.acceptedEpoch !== peer.epochs.accepted) return;
    if (peer.world.clock.monotonicMs() - wait.startMs <= limitMs) return;
    this.wait = null;
    peer.metrics.disloyalVoterCount++;
    peer.stepDown.quitLeading(`server ${id} voted for this server, but is looking again`);
  }
}
