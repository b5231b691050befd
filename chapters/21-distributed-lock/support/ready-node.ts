/**
 * The `ready` node of a double barrier, as one entering member sees it.
 *
 * kazoo's members delete the node as soon as they start to leave, so it can come and go between two of this member's
 * requests. A watch that is set before the member registers therefore counts its creations.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { replaceNode } from '#13-curator/nodes/replace-node.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import { removeWatch } from '#21-distributed-lock/support/contenders.js';

export const READY_NODE = 'ready';

export class ReadyNode {
  readonly path: string;
  private readonly session: ZooKeeper;
  private readonly watching: Promise<unknown>;
  private creations = 0;

  constructor(session: ZooKeeper, directory: string) {
    this.session = session;
    this.path = makePath(directory, READY_NODE);
    // No retry: a watch would not report what happened while the client was disconnected.
    this.watching = session.addWatch(this.path, { watch: this.watch }).catch(() => {});
  }

  /** Whether the node has been created since the member registered, even if it is gone again. */
  get wasCreated(): boolean {
    return this.creations > 0;
  }

  /** Earlier creations admitted a group without this member. */
  onRegistered(): void {
    this.creations = 0;
  }

  /**
   * Admits all waiting members.
   * @param leftOver an older node. It is replaced, because only a creation wakes kazoo's members. The new one has
   * another version, so a leaving member cannot delete it in place of the old one.
   */
  async create(leftOver: Stat | null, signal: AbortSignal): Promise<void> {
    const { session, path } = this;
    const replace = (stat: Stat) => replaceNode(session, stat, { op: 'create', path }, signal).then(() => true);
    try {
      if (leftOver && (await replace(leftOver).catch(ignoreNoNode))) return;
      await session.create(path, '', { signal });
    } catch (error) {
      if (hasErrorCode(error, ErrorCode.NodeExists) || hasErrorCode(error, ErrorCode.BadVersion)) return;
      throw error;
    }
    // A kazoo member was faster and is already leaving. It would take the new node for a member, and wait for it.
    if (this.creations > 1) await session.delete(path, ANY_VERSION, { signal }).catch(ignoreNoNode);
  }

  stopWatching(): void {
    void this.watching.then(() => removeWatch(this.session, this.path, this.watch));
  }

  private readonly watch: Watcher = ({ type }) => {
    if (type === 'NodeCreated') this.creations++;
  };
}
