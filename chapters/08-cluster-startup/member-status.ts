/** The messages exchanged between a member of a local ensemble and its parent process. */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { PeerState } from '#14-leader-election/vote.js';

/** The first two affect only the links to other members. Clients can still connect. */
export type MemberCommand = 'partition' | 'heal' | 'drop clients';

export interface MemberStatus {
  readonly state: PeerState;
  /** Whether the member serves clients, as the leader or as a synchronized learner. */
  readonly isServing: boolean;
  readonly epoch: bigint;
  /** The last logged zxid. */
  readonly zxid: Zxid;
  readonly connections: number;
  readonly isPartitioned: boolean;
  /** The number of commands that the member has executed. */
  readonly commandCount: number;
}
