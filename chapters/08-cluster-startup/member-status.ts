/** What a member of a local ensemble and the program that has started it tell each other. */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { PeerState } from '#14-leader-election/vote.js';

/** The first two are about its network to the other members: clients still reach it. */
export type MemberCommand = 'cut off' | 'heal' | 'drop clients';

export interface MemberStatus {
  readonly state: PeerState;
  /** Whether it is in step with its leader, or leads, and has clients served. */
  readonly isServing: boolean;
  readonly epoch: bigint;
  /** The last transaction in its log. */
  readonly zxid: Zxid;
  readonly connections: number;
  readonly isPartitioned: boolean;
  /** How many orders it has carried out. */
  readonly commandCount: number;
}
