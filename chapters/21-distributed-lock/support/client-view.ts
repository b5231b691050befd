/**
 * Views of a client: objects that share its session and replace some of its methods. They apply a recipe's settings to
 * code that knows only the client API, such as the lock queue and the ID allocator.
 *
 * @apache curator.CuratorFramework.usingNamespace
 */
import type { ACL } from '#05-jute/records/data.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export const clientView = (client: ZooKeeper, methods: Partial<ZooKeeper>): ZooKeeper =>
  Object.assign(Object.create(client), methods);

/** Returns a view that creates every node with `acl`. Without one, the client's default ACL applies. */
export function withAcl(client: ZooKeeper, acl: readonly ACL[] | undefined): ZooKeeper {
  if (acl === undefined) return client;
  const addAcl = (step: Op): Op => (step.op === 'create' ? { ...step, acl } : step);
  return clientView(client, {
    create: (path, data, options) => client.create(path, data, { ...options, acl }),
    createWithStat: (path, data, options) => client.createWithStat(path, data, { ...options, acl }),
    ensurePath: (path, options) => client.ensurePath(path, { ...options, acl }),
    multi: (steps, limits) => client.multi(steps.map(addAcl) as unknown as typeof steps, limits),
  });
}

/** Returns a view that creates persistent directories. kazoo's recipes check only once that their directory exists. */
export const withoutContainers = (client: ZooKeeper): ZooKeeper =>
  clientView(client, { ensurePath: (path, options) => client.ensurePath(path, { signal: options?.signal }) });
