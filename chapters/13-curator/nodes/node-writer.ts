/**
 * The requests of a `PersistentNode`. Each method works on one session and is safe to repeat after a connection loss.
 *
 * Invariant: a node that another session has taken from this one is neither replaced nor deleted.
 */
import type { Buffer } from 'node:buffer';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { hasErrorCode, ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';

export interface NodeSpec {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly ACL[] | undefined;
  readonly isSequential: boolean;
  /** Stops all further writes. */
  readonly signal: AbortSignal;
}

export class NodeWriter {
  /** For a sequential node, this is only a prefix until the node has been created. */
  path: string;
  /** The data that the node should hold. */
  data: Buffer | null;
  private needsSequenceNumber: boolean;
  private readonly aclOption: { readonly acl?: readonly ACL[] };
  private readonly signal: AbortSignal;
  /** The last session that sent a write, and so may own the node. */
  private writer: ZooKeeper | null = null;
  /** The last session that is known to have owned the node. */
  private owner: ZooKeeper | null = null;
  /** The data that is known to have been written, or undefined if that is uncertain. */
  private written: Buffer | null | undefined;

  constructor({ path, data, acl, isSequential, signal }: NodeSpec) {
    this.path = path;
    this.data = data;
    this.needsSequenceNumber = isSequential;
    this.aclOption = acl ? { acl } : {};
    this.signal = signal;
  }

  /** @returns whether it created the node */
  async writeNode(session: ZooKeeper, data: Buffer | null): Promise<boolean> {
    const { path, signal } = this;
    const stat = this.needsSequenceNumber ? null : await session.exists(path, { signal });
    const isOurs = stat?.ephemeralOwner === session.sessionId;
    if (isOurs && this.written === data) return false;
    if (stat && !isOurs && this.owner === session) {
      // If we took the node back, the two processes would keep replacing each other's node forever.
      session.world.log.warn(`${path}: another process has taken over this node; leaving its node in place`);
      return false;
    }
    this.written = undefined;
    this.writer = session;
    try {
      if (isOurs) await session.setData(path, data, ANY_VERSION, { signal });
      else await this.createNode(session, data, stat !== null);
    } catch (error) {
      // Either we lost a race, or the parent is missing.
      if (!hasErrorCode(error, ErrorCode.NodeExists) && !hasErrorCode(error, ErrorCode.NoNode)) throw error;
      await this.createParents(session);
      return this.writeNode(session, data);
    }
    this.written = data;
    this.owner = session;
    return !isOurs;
  }

  /** Deletes the node only if it is ours. A successor at the same path may have taken it over. */
  async deleteNode(): Promise<void> {
    const { writer: session, path } = this;
    // `protectedCreate` deletes the node of a create that it abandons.
    if (session === null || this.needsSequenceNumber) return;
    try {
      await withRetry(session, async () => {
        // The server may not yet have applied a create whose reply was lost.
        if (this.written === undefined) await session.sync(path);
        const stat = await session.exists(path);
        if (stat?.ephemeralOwner === session.sessionId) await session.delete(path).catch(ignoreNoNode);
      });
    } catch (error) {
      if (session.status !== 'lost' && !hasErrorCode(error, ErrorCode.SessionExpired)) throw error;
    }
  }

  private async createNode(session: ZooKeeper, data: Buffer | null, isReplacing: boolean): Promise<void> {
    const { path, signal } = this;
    const options = { mode: CreateMode.ephemeral, ...this.aclOption };
    if (this.needsSequenceNumber) {
      const mode = CreateMode.ephemeralSequential;
      this.path = (await protectedCreate(session, path, data, { ...options, mode, signal })).path;
      this.needsSequenceNumber = false;
    } else if (isReplacing) {
      const steps = [{ op: 'delete', path } as const, { op: 'create', path, data, ...options } as const];
      await session.multi(steps, { signal });
    } else await session.create(path, data, { ...options, signal });
  }

  private async createParents(session: ZooKeeper): Promise<void> {
    const { path, signal } = this;
    const parent = path.slice(0, path.lastIndexOf('/')) || '/';
    // NoNode means that the server has just deleted an empty container. The next attempt creates it again.
    await session.ensurePath(parent, { mode: CreateMode.container, ...this.aclOption, signal }).catch(ignoreNoNode);
  }
}
