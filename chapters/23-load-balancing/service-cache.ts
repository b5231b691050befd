/**
 * The live list of a service's instances.
 *
 * @apache curator.ServiceCache
 */
import type { Log } from '#00-introduction/world.js';
import type { CachedNode } from '#13-curator/cache/cache-changes.js';
import { CachedList } from '#13-curator/nodes/cached-list.js';
import type { TreeCache } from '#13-curator/tree-cache.js';
import {
  deserializeInstance,
  endpointOf,
  type ServiceInstance,
  serializeInstance,
} from '#23-load-balancing/registry/service-instance.js';

/**
 * The instances of a service, returned by `ServiceDiscovery.watch`. While ZooKeeper is unreachable, it keeps the last
 * known list. `ListEvents` lists the events of `on`.
 */
export class ServiceCache extends CachedList<ServiceInstance> implements AsyncDisposable {
  /** @internal */
  constructor(cache: TreeCache, directory: string, log: Log) {
    const isSame = (a: ServiceInstance, b: ServiceInstance): boolean => serializeInstance(a) === serializeInstance(b);
    super(cache, { list: () => listInstances(cache, directory), isSame }, log);
  }

  /**
   * The registered instances, including the disabled ones, sorted by ID.
   * @throws {OperationError} after `close`, or once the client's last session has ended
   */
  get instances(): readonly ServiceInstance[] {
    return this.items;
  }

  /** Stops watching the service. */
  close(): void {
    this.cache.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }
}

function listInstances(cache: TreeCache, directory: string): ServiceInstance[] {
  const nodes = cache.children(directory).flatMap((name) => cache.get(`${directory}/${name}`) ?? []);
  const byEndpoint = new Map<string, ServiceInstance>();
  // If two instances share an endpoint, the later registration is the one listening there.
  for (const node of nodes.sort((a, b) => (a.stat.czxid < b.stat.czxid ? -1 : 1))) {
    const instance = cachedInstanceOf(node);
    if (instance) byEndpoint.set(endpointOf(instance), instance);
  }
  return [...byEndpoint.values()];
}

/** Avoids parsing every instance again on each change. */
const parsedInstances = new WeakMap<CachedNode, ServiceInstance | null>();

function cachedInstanceOf(node: CachedNode): ServiceInstance | null {
  let instance = parsedInstances.get(node);
  if (instance === undefined) {
    instance = deserializeInstance(node.data);
    parsedInstances.set(node, instance);
  }
  return instance;
}
