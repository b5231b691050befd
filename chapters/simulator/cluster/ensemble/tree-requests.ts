/** Random requests that reshape a small subtree with every kind of node. Many of them fail, and are meant to. */
import type { Random } from '#00-introduction/world.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** Only a multi sets these, and it sets both. */
export const TWINS = ['/left', '/right'] as const;

const PATHS = ['/a', '/a/b', '/a/b/c', '/a/d', '/e', '/e/f'];
const MAX_TTL_MS = 600;
const ACL_COUNT = 20;

/** @param data a value that no other request has */
export function sendTreeRequest(zooKeeper: ZooKeeper, random: Random, data: string): Promise<unknown> {
  const pick = <T>(items: readonly T[]): T => items[random.integer(items.length)] as T;
  const path = pick(PATHS);
  const watch = (): void => {};
  const acl = [...OPEN_ACL_UNSAFE, { perms: 1, id: { scheme: 'ip', id: `10.0.0.${random.integer(ACL_COUNT)}` } }];
  const ttlMs = 1 + random.integer(MAX_TTL_MS);
  const recreate = (mode: CreateMode): Promise<unknown> =>
    zooKeeper.multi([
      { op: 'delete', path },
      { op: 'create', path, data, mode },
    ]);
  return pick<() => Promise<unknown>>([
    () => zooKeeper.create(path, data, { acl, mode: pick([CreateMode.persistent, CreateMode.ephemeral]) }),
    () => zooKeeper.create(path, data, { mode: CreateMode.container }),
    () => zooKeeper.create(path, data, { mode: CreateMode.persistentWithTtl, ttlMs }),
    () => zooKeeper.delete(path),
    () => recreate(pick([CreateMode.persistent, CreateMode.ephemeral, CreateMode.container])),
    () => zooKeeper.setData(path, data),
    () => zooKeeper.setACL(path, acl),
    () => zooKeeper.multi(TWINS.map((twin) => ({ op: 'setData', path: twin, data }))),
    () => zooKeeper.getData(path, { watch }),
    () => zooKeeper.getChildren(pick(['/', path]), { watch }),
  ])();
}
