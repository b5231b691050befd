/** Lets the leader plan a synchronization without waiting for its disk, so that no transaction commits in the middle. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { Database } from '#32-storage/database.js';

/**
 * Calls `startTransfer` at a moment when `database.historyFrom(learnerZxid)` needs no I/O: at once, or after older
 * transactions have been read from the log.
 * @returns settles like the transfer
 */
export async function withHistoryInMemory(
  { history }: Database,
  learnerZxid: Zxid,
  channel: QuorumChannel,
  startTransfer: () => Promise<void>,
): Promise<void> {
  if (history.isReadyFor(learnerZxid)) return startTransfer();
  const onLoaded = (): { sent: Promise<void> } => {
    if (channel.isClosed) throw new ChannelError('closed the connection while the log was being read for it');
    // Wrapped, so that the next learner's `load` does not wait for this transfer.
    return { sent: startTransfer() };
  };
  const { sent } = await history.load(learnerZxid, onLoaded, () => channel.isClosed);
  return sent;
}
