/**
 * The requests of a `PersistentNode`. Each method works on one session and is safe to repeat after a connection loss.
 *
 * Invariant: every write and delete is conditional on the version of a node that was not a successor's when it was read.
 */

import type { Buffer } from 'node:buffer';
import type { ACL, Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { NodeClaim } from '#13-curator/nodes/node-claim.js';
import { replaceNode } from '#13-curator/nodes/replace-node.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { readCurrentStat } from '#13-curator/retries/catch-up.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';

/** The data of one `setData` call. Each call has its own object, so that equal data is still written again. */
export interface Revision {
  readonly data: Buffer | null;
}

/** `yielded` means that a successor has the path. */
export type WriteResult = 'created' | 'written' | 'yielded';

export interface NodeLayout {
  readonly acl: readonly ACL[] | undefined;
  readonly isSequential?: boolean;
  /** Whether the parent belongs to the recipe, and may therefore disappear with its last child. */
  readonly ownsParent?: boolean;
}

interface NodeSpec extends NodeLayout {
  readonly path: string;
  readonly claim: NodeClaim;
  /** Stops all further writes. */
  readonly signal: AbortSignal;
}

export class NodeWriter {
  /** For a sequential node, this is only a prefix until the node has been created. */
  path: string;
  private readonly claim: NodeClaim;
  private needsSequenceNumber: boolean;
  private readonly aclOption: { readonly acl?: readonly ACL[] };
  private readonly parentMode: CreateMode;
  private readonly signal: AbortSignal;
  /** The last session that sent a write, and so may own the node. */
  private writer: ZooKeeper | null = null;
  /** The revision that is known to have been written, or null if that is uncertain. */
  private written: Revision | null = null;
  /** Whether a create has been sent but not yet reported as `created`. */
  private isCreating = false;
  private lastMzxid: Zxid = NO_ZXID;

  constructor({ path, claim, acl, isSequential = false, ownsParent, signal }: NodeSpec) {
    this.path = path;
    this.claim = claim;
    this.needsSequenceNumber = isSequential;
    this.aclOption = acl ? { acl } : {};
    this.parentMode = ownsParent ? CreateMode.container : CreateMode.persistent;
    this.signal = signal;
  }

  async writeNode(session: ZooKeeper, revision: Revision): Promise<WriteResult> {
    const { path, signal } = this;
    let stat = this.needsSequenceNumber ? null : await session.exists(path, { signal });
    // Another session's node may be gone already, or replaced.
    if (stat && stat.ephemeralOwner !== session.sessionId) stat = await readCurrentStat(session, path, signal);
    const owner = this.claim.ownerOf(session, stat);
    if (owner === 'successor') return this.yieldPath();
    try {
      if (stat && owner === 'self') return await this.updateNode(session, revision, stat);
      return await this.createNode(session, revision, stat);
    } catch (error) {
      // Either the parent is missing, or we lost a race.
      if (hasErrorCode(error, ErrorCode.NoNode)) await this.createParents(session);
      else if (!isConflict(error)) throw error;
      return this.writeNode(session, revision);
    }
  }

  /** Deletes the node only if it is ours. A successor at the same path may have taken it over. */
  async deleteNode(): Promise<void> {
    const { writer: session } = this;
    // `protectedCreate` deletes the node of a create that it abandons.
    if (session === null || this.needsSequenceNumber) return;
    try {
      await withRetry(session, () => this.deleteIfOwned(session));
    } catch (error) {
      if (session.status !== 'lost' && !hasErrorCode(error, ErrorCode.SessionExpired)) throw error;
    }
  }

  private async deleteIfOwned(session: ZooKeeper): Promise<void> {
    const { path } = this;
    // The server may not yet have applied a create whose reply was lost.
    if (this.written === null) await session.sync(path);
    const stat = await session.exists(path);
    if (stat?.ephemeralOwner !== session.sessionId || this.claim.isSuperseded) return;
    try {
      await session.delete(path, stat.version).catch(ignoreNoNode);
    } catch (error) {
      if (!isConflict(error)) throw error;
      await this.deleteIfOwned(session);
    }
  }

  private async updateNode(session: ZooKeeper, revision: Revision, { version, mzxid }: Stat): Promise<WriteResult> {
    // A session can survive the restore of a backup that lacks its last write.
    const isRolledBack = mzxid < this.lastMzxid;
    this.lastMzxid = mzxid;
    if (this.written === revision && !isRolledBack) return 'written';
    this.beginWrite(session);
    const stat = await session.setData(this.path, revision.data, version, { signal: this.signal });
    if (stat.ephemeralOwner !== session.sessionId) return this.yieldPath();
    this.lastMzxid = stat.mzxid;
    return this.endWrite(revision);
  }

  private async createNode(session: ZooKeeper, revision: Revision, replaced: Stat | null): Promise<WriteResult> {
    this.beginWrite(session);
    this.isCreating = true;
    this.lastMzxid = NO_ZXID;
    await this.claim.recordCreate(session, replaced, this.sendCreate(session, revision, replaced));
    return this.endWrite(revision);
  }

  private async sendCreate(session: ZooKeeper, { data }: Revision, replaced: Stat | null): Promise<void> {
    const { path, signal } = this;
    const options = { mode: CreateMode.ephemeral, ...this.aclOption };
    if (this.needsSequenceNumber) {
      const mode = CreateMode.ephemeralSequential;
      this.path = (await protectedCreate(session, path, data, { ...options, mode, signal })).path;
      this.needsSequenceNumber = false;
      this.claim.acquire(this.path);
      return;
    }
    this.claim.acquire(path);
    if (replaced) await replaceNode(session, replaced, { op: 'create', path, data, ...options }, signal);
    else await session.create(path, data, { ...options, signal });
  }

  private beginWrite(session: ZooKeeper): void {
    this.signal.throwIfAborted();
    this.written = null;
    this.writer = session;
  }

  private endWrite(revision: Revision): WriteResult {
    const result = this.isCreating ? 'created' : 'written';
    this.written = revision;
    this.isCreating = false;
    return result;
  }

  private yieldPath(): WriteResult {
    this.written = null;
    return 'yielded';
  }

  private async createParents(session: ZooKeeper): Promise<void> {
    const { path, parentMode: mode, signal } = this;
    // NoNode means that the server has just deleted an empty container. The next attempt creates it again.
    await session.ensurePath(parentOf(path), { mode, ...this.aclOption, signal }).catch(ignoreNoNode);
  }
}

const isConflict = (error: unknown): boolean =>
  hasErrorCode(error, ErrorCode.NodeExists) || hasErrorCode(error, ErrorCode.BadVersion);
