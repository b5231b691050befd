/**
 * Zoowalk only. Lets a server back in that has accepted a later epoch than the established one, from a prospective leader
 * that then failed. It must keep that promise, so only a still later epoch can include it.
 *
 * A server whose history is from a later epoch stays out. The quorum must then have lost its data, and that server may
 * have the last copy.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Leadership } from '#17-leader/lifecycle/leadership.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { MAX_FOREIGN_EPOCH } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export class LaterEpochCheck {
  private readonly member: EnsembleMember;
  private readonly leadership: Leadership;
  private laterEpoch = 0n;

  constructor(member: EnsembleMember, leadership: Leadership) {
    this.member = member;
    this.leadership = leadership;
  }

  /** @throws {ChannelError} if the learner has accepted a later epoch, in which case this server steps down */
  check(id: ServerId, acceptedEpoch: bigint): void {
    const { current } = this.member.epochs;
    if (acceptedEpoch <= current || acceptedEpoch > MAX_FOREIGN_EPOCH) return;
    if ((this.member.lastVotedEpochs?.get(id) ?? 0n) > current) return;
    const reason = `has accepted epoch ${acceptedEpoch}, and cannot join epoch ${current}`;
    if (acceptedEpoch > this.laterEpoch) this.laterEpoch = acceptedEpoch;
    this.leadership.stepDown(`server ${id} ${reason}`);
    throw new ChannelError(reason);
  }

  /** Call this when the role has ended. The next epoch then exceeds the learner's, even if it is decided without it. */
  persist(): void {
    const { epochs } = this.member;
    if (this.laterEpoch > epochs.accepted) epochs.setAccepted(this.laterEpoch);
  }
}
