/**
 * A majority quorum with a tiebreaker, for two-server ensembles. Normally, when one of two servers fails, the other
 * must stop too. An external *oracle* can allow it to continue alone.
 *
 * Quorum intersection does not hold here. The oracle must guarantee that it never allows both servers to continue while
 * they are partitioned from each other.
 */
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/** With more voters, the oracle is never consulted. */
const MAX_VOTERS = 2;

/** @apache server.quorum.flexible.QuorumOracleMaj */
export class QuorumOracleMaj extends QuorumMaj {
  private readonly askOracle: () => boolean;
  private readonly isSelf: (id: ServerId) => boolean;
  private needsOracle = true;

  /**
   * @param askOracle returns whether this server may continue alone; the result is never cached
   * @param isSelf recognizes this server. Default: any voter may be this one
   */
  constructor(
    servers: Iterable<QuorumServer>,
    version: bigint,
    askOracle: () => boolean,
    isSelf = (_: ServerId): boolean => true,
  ) {
    super(servers, version);
    this.askOracle = askOracle;
    this.isSelf = isSelf;
  }

  /** Called by the leader. While the other server follows, the oracle is not needed. */
  onFollowerCountChange(count: number): void {
    this.needsOracle = count === 0 && this.votingMembers.size === MAX_VOTERS;
  }

  /**
   * Whether this server must accept the other server's claim to be the leader. No quorum will ever confirm that claim,
   * because the other server leads on the oracle's authority.
   */
  get mustFollow(): boolean {
    return this.votingMembers.size <= MAX_VOTERS && !this.askOracle();
  }

  override containsQuorum(ids: ReadonlySet<ServerId>): boolean {
    if (super.containsQuorum(ids)) return true;
    // The oracle stands in only for the other voter. This one may continue alone, so it must have every committed write.
    const hasSelf = [...ids].some((id) => this.votingMembers.has(id) && this.isSelf(id));
    return hasSelf && this.votingMembers.size <= MAX_VOTERS && this.needsOracle && this.askOracle();
  }
}
