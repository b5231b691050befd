/**
 * Group membership, in Curator's layout: each member keeps a `PersistentNode` that is named after its ID and holds its
 * data, and caches the nodes of the others.
 *
 *     /workers/w1    an ephemeral node
 *              w2
 *
 * @apache curator.GroupMember
 */

import type { Buffer } from 'node:buffer';
import type { Log } from '#00-introduction/world.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { CALL_OPTIONS, type CallOptions, pickLimits, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions, type Data } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CachedList } from '#13-curator/nodes/cached-list.js';
import { NAME_OPTION, NODE_OPTIONS, type NodeOptions, PersistentNode } from '#13-curator/nodes/persistent-node.js';
import { TreeCache } from '#13-curator/tree-cache.js';
import { anything } from '#runtime/option-validation.js';

/** Options for `joinGroup`. If `signal` or `timeoutMs` ends the call, the process does not stay in the group. */
export interface GroupOptions extends NodeOptions {
  /** The data that the other members see. Default: empty. */
  readonly data?: Data;
}

/** A member of a group, as its events report it. */
export interface Member {
  readonly id: string;
  readonly data: Buffer | null;
}

/**
 * Joins a group and loads its members. With `renewSession`, the process joins again in each new session.
 * @param path the parent of the members' nodes, which is created as a container if it is missing
 * @param id unique within the group. A member that joins with an existing ID replaces that member's node.
 * @example
 * ```ts
 * await using group = await joinGroup(client, '/workers', 'w1', { data: '10.0.0.7' });
 * group.on('change', () => rebalance([...group.members.keys()]));
 * ```
 * @throws {InvalidArgumentError} (as a rejection) if an argument is invalid
 * @throws {OperationError} NoAuth, SessionExpired, AuthFailed or RequestTimeout
 */
export async function joinGroup(
  client: ZooKeeper,
  path: string,
  id: string,
  options: GroupOptions = {},
): Promise<GroupMember> {
  checkArgument('the member ID', id, NAME_OPTION);
  checkOptions('joinGroup options', options, { data: anything, ...NODE_OPTIONS });
  const node = new PersistentNode(client, checkedPath(childPath(checkedPath(path), id)), options.data, {
    acl: options.acl,
    ownsParent: true,
  });
  const cache = new TreeCache(client, { root: path, maxDepth: 1 });
  const operation = 'joinGroup';
  try {
    await withinLimits(client.world, { operation, path }, options, async (signal) => {
      await node.start(operation, { signal });
      await cache.load(operation, { signal });
    });
  } catch (error) {
    cache.close();
    node.closeInBackground();
    throw error;
  }
  return new GroupMember({ path, id, node, cache }, client.world.log);
}

/** This process's membership in a group, returned by `joinGroup`. `ListEvents` lists the events of `on`. */
export class GroupMember extends CachedList<Member> implements AsyncDisposable {
  readonly id: string;
  private readonly node: PersistentNode;

  /** @internal */
  constructor(
    { path, id, node, cache }: { path: string; id: string; node: PersistentNode; cache: TreeCache },
    log: Log,
  ) {
    const list = (): Member[] => {
      const others = cache.children(path).filter((name) => name !== id);
      const members = others.map((name) => ({ id: name, data: cache.get(childPath(path, name))?.data ?? null }));
      return [...members, { id, data: node.data }];
    };
    super(cache, { list, isSame: (a, b) => isSameData(a.data, b.data) }, log);
    this.id = id;
    this.node = node;
  }

  /**
   * The data of each member by ID, in ID order. As in Curator, it always includes this member, even while the others
   * cannot see it.
   * @throws {OperationError} after `close`, or once the client's last session has ended
   */
  get members(): ReadonlyMap<string, Buffer | null> {
    return new Map(this.items.map(({ id, data }) => [id, data]));
  }

  /** Replaces this member's data; see `PersistentNode.setData`. */
  async setData(data: Data, limits: CallOptions = {}): Promise<void> {
    await this.node.setData(data, limits).finally(() => this.recompute());
  }

  /** Leaves the group and stops watching it; see `PersistentNode.close`. */
  async close(limits: CallOptions = {}): Promise<void> {
    checkOptions('close options', pickLimits(limits), CALL_OPTIONS);
    this.cache.close();
    return this.node.close(limits);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

const isSameData = (a: Buffer | null, b: Buffer | null): boolean =>
  a === b || (a !== null && b !== null && a.equals(b));
