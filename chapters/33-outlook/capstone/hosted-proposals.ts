/**
 * Hands a leader's transactions to the capstone's Zab, which decides when they commit. The base class is kept only for its
 * read barrier, which answers `sync` requests.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Proposal } from '#17-leader/leader-zookeeper-server.js';
import { type ProposalSink, Proposals } from '#17-leader/proposals.js';
import { peekRecord } from '#29-zab/channel/packet-codec.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { ZabLeader } from '#33-outlook/capstone/zab-api.js';

export class HostedProposals extends Proposals<Proposal> {
  private readonly voterIds: readonly ServerId[];
  private readonly zab: Pick<ZabLeader, 'onRequest' | 'onDurable'>;

  constructor(member: EnsembleMember, sink: ProposalSink<Proposal>, zab: Pick<ZabLeader, 'onRequest' | 'onDurable'>) {
    super(member, member.epochs.current, {
      ...sink,
      sendToFollowers: (packet) => {
        if (peekRecord(packet).type === PacketType.ping) sink.sendToFollowers(packet);
      },
    });
    this.voterIds = [...member.verifier.votingMembers.keys()];
    this.zab = zab;
  }

  override propose(proposal: Proposal): boolean {
    if (!super.propose(proposal)) return false;
    this.zab.onRequest({ zxid: proposal.zxid, bytes: proposal.bytes });
    return true;
  }

  /** Only the leader's own log calls this. */
  override processAck(_id: ServerId, durableZxid: Zxid): void {
    this.zab.onDurable(durableZxid);
  }

  /** Commits a transaction on Zab's word that a quorum has it. */
  deliver(zxid: Zxid): void {
    for (const id of this.voterIds) super.processAck(id, zxid);
  }
}
