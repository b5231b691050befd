/** How a follower serves observers (chapter 19). Their requests share its connection to the leader. */
import type { PingPacket, RevalidateReplyPacket, SyncPacket } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

export interface ObserverRelay {
  /** Called with each request that this server sends for its own clients. */
  onLocalRequest(packet: Uint8Array): void;
  /** Forwards a reply from the leader if it is for an observer. @returns whether it was */
  relayReply(reply: SyncPacket | RevalidateReplyPacket): boolean;
  onPing(packet: PingPacket): void;
  /** Called after a committed transaction has been applied here. */
  onCommit(txn: LoggedTxn): void;
  stop(): Promise<void>;
}
