/**
 * Decides whose node is at the path of a `PersistentNode`.
 *
 * Invariant: a handle takes the path from another only while it opens. From then on, any node that it did not create
 * belongs to a successor, in every session. Otherwise two live processes would keep replacing each other's node.
 */
import type { World } from '#00-introduction/world.js';
import type { Stat } from '#05-jute/records/data.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { SessionProvider } from '#10-client-cnxn/session/session-renewal.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** A `predecessor` is an earlier session of this handle, or the owner that it found when it opened. */
export type NodeOwner = 'none' | 'self' | 'predecessor' | 'successor';

/** The node of a forgotten session is not replaced, but it disappears when the server expires that session. */
const MAX_REMEMBERED_SESSIONS = 16;

/** The claims to each path, oldest first. A `Stat` cannot distinguish two handles that share a session. */
const claimsByWorld = new WeakMap<World, Map<string, NodeClaim[]>>();

export class NodeClaim {
  private readonly sessions: SessionProvider;
  private readonly onVacated: () => void;
  private readonly claims: Map<string, NodeClaim[]>;
  private path = '';
  /** True until a create has succeeded or may have. */
  private isOpening = true;
  /** Identifies the node that an unanswered create was meant to replace. */
  private replacedCzxid: Zxid | undefined;
  private sessionIds: readonly SessionId[] = [];

  /** @param onVacated called when another handle on the same session gives up the path */
  constructor(sessions: SessionProvider, onVacated: () => void) {
    this.sessions = sessions;
    this.onVacated = onVacated;
    this.claims = claimsByWorld.get(sessions.world) ?? new Map();
    claimsByWorld.set(sessions.world, this.claims);
  }

  /** Whether a later handle on the same session has the path. */
  get isSuperseded(): boolean {
    return (this.claimsOfSession().at(-1) ?? this) !== this;
  }

  ownerOf(session: ZooKeeper, stat: Stat | null): NodeOwner {
    if (!this.isOpening && this.isSuperseded) return 'successor';
    if (!stat) return 'none';
    if (this.isOpening || stat.czxid === this.replacedCzxid) return 'predecessor';
    this.replacedCzxid = undefined;
    if (stat.ephemeralOwner === session.sessionId) return 'self';
    return this.sessionIds.includes(stat.ephemeralOwner) ? 'predecessor' : 'successor';
  }

  /** Records a create that has just been submitted, and returns its result. */
  async recordCreate<T>({ sessionId }: ZooKeeper, replaced: Stat | null, create: Promise<T>): Promise<T> {
    this.sessionIds = [...new Set([...this.sessionIds, sessionId])].slice(-MAX_REMEMBERED_SESSIONS);
    try {
      const result = await create;
      this.isOpening = false;
      this.replacedCzxid = undefined;
      return result;
    } catch (error) {
      if (error instanceof OperationError && error.outcome === 'unknown') {
        this.isOpening = false;
        this.replacedCzxid = replaced?.czxid;
      }
      throw error;
    }
  }

  /** Supersedes the other handles on this session. Their earlier requests are harmless because of FIFO client order. */
  acquire(path: string): void {
    this.path = path;
    this.claims.set(path, [...this.otherClaims(), this]);
  }

  release(): void {
    const others = this.otherClaims();
    if (others.length > 0) this.claims.set(this.path, others);
    else this.claims.delete(this.path);
    this.claimsOfSession().at(-1)?.onVacated();
  }

  private otherClaims(): NodeClaim[] {
    return this.claims.get(this.path)?.filter((claim) => claim !== this) ?? [];
  }

  private claimsOfSession(): NodeClaim[] {
    const { currentSession } = this.sessions;
    return this.claims.get(this.path)?.filter(({ sessions }) => sessions.currentSession === currentSession) ?? [];
  }
}
