/** The configuration that a learner gets with NEWLEADER. */

import { zxid } from '#06-network-protocol/ids.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { LearnerInfoPacket } from '#29-zab/quorum-packets.js';

/**
 * NEWLEADER has room only for the latest configuration. If that is a proposal, the learner must already have the
 * committed one: a joint quorum with an older one could miss its quorums. Apache's leader does not check this.
 * @throws {ChannelError} if it does not, so that it looks for a leader again, and gets that configuration with a vote
 */
export function configurationFor(packet: LearnerInfoPacket, { committed, proposed, latest }: Membership): string {
  const isBehind = packet.info !== null && packet.info.configVersion < committed.version;
  // A learner in a later epoch has seen such votes. It is still behind because its `reconfigEnabled` is off.
  if (proposed !== null && isBehind && packet.acceptedEpoch <= epochOf(zxid(proposed.version)))
    throw new ChannelError('has missed a reconfiguration and must reconnect, because the next one is in progress');
  return latest.toText();
}
