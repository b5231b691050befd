/** The messages exchanged between a member of a local ensemble and its parent process. */
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import type { PeerState } from '#14-leader-election/vote.js';

/** The first two affect only the links to other members. Clients can still connect. `report` only asks for a status. */
export type MemberCommand = 'partition' | 'heal' | 'drop clients' | 'report' | { readonly expire: SessionId };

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
  /** The open sessions. The list can be long, so only the reply to a command has it. */
  readonly sessionIds?: readonly SessionId[];
}
