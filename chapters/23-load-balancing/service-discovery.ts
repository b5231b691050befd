/**
 * The service discovery recipe. Instances register themselves, callers watch the list of instances, and both keep
 * working while ZooKeeper is unavailable.
 *
 *     /services/payout/10.0.0.7:8080    an ephemeral node that holds JSON
 *                      10.0.0.8:8080
 *
 * Interoperates with Curator's service discovery.
 *
 * @apache curator.ServiceDiscovery
 */

import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CachedNode } from '#13-curator/cache-changes.js';
import { openCache, type TreeCache } from '#13-curator/tree-cache.js';
import { Balancer, type BalancerOptions } from '#23-load-balancing/balancer.js';
import { INSTANCE_CHANGES, type InstanceChanges, Registration } from '#23-load-balancing/registration.js';
import { type Connect, RenewingSession } from '#23-load-balancing/renewing-session.js';
import { deserializeInstance, endpointOf, type ServiceInstance } from '#23-load-balancing/service-instance.js';
import { aFunction, aString, integerInRange, type OptionSchema, required } from '#runtime/option-validation.js';

/** Describes the instance to register. */
export interface NewInstance extends InstanceChanges {
  /** The name of the service. Must not be empty or contain a slash. */
  readonly name: string;
  /** The host name or IP address that callers connect to. */
  readonly address: string;
  readonly port?: number;
  /** The port for TLS connections. */
  readonly sslPort?: number;
  /**
   * Identifies the instance within the service. Default: `address:port`, so that a restarted process replaces its old
   * registration.
   */
  readonly id?: string;
}

const PORT_OPTION = integerInRange(1, 0xffff);
const NAME_OPTION = {
  expected: 'a non-empty string without a slash',
  matches: (value: unknown) => typeof value === 'string' && /^[^/]+$/.test(value),
};
const NEW_INSTANCE_FIELDS: OptionSchema<NewInstance> = {
  name: required(NAME_OPTION),
  address: required(aString),
  port: PORT_OPTION,
  sslPort: PORT_OPTION,
  id: NAME_OPTION,
  ...INSTANCE_CHANGES,
};

/**
 * Opens a service registry, with which a process can register instances and find services.
 * @param connect creates a client. It is called again whenever the session is lost, so that registrations and watches
 * are restored.
 * @param path the parent of all service nodes
 * @example
 * ```ts
 * await using discovery = await openDiscovery(() => connect('zk1,zk2,zk3'), '/services');
 * await discovery.register({ name: 'payout', address: '10.0.0.7', port: 8080 });
 * // in other processes:
 * const payout = await discovery.find('payout');
 * const response = await payout.call(({ address, port }) => fetch(`http://${address}:${port}/balance`));
 * ```
 * @throws any error from the first call to `connect`
 * @throws {InvalidArgumentError} (as a rejection) if an argument is invalid
 */
export async function openDiscovery(connect: Connect, path: string): Promise<ServiceDiscovery> {
  checkArgument('connect', connect, aFunction);
  checkedPath(path);
  return new ServiceDiscovery(await RenewingSession.open(connect), path);
}

/**
 * A connection to the service registry, returned by `openDiscovery`. It owns its client and renews the session as
 * needed.
 */
export class ServiceDiscovery implements AsyncDisposable {
  private readonly session: RenewingSession;
  private readonly path: string;

  /** @internal */
  constructor(session: RenewingSession, path: string) {
    this.session = session;
    this.path = path === '/' ? '' : path;
  }

  /**
   * Registers an instance of a service. It stays registered until the registration is closed or the process dies, and
   * is registered again automatically after a session loss.
   * @returns the registration, once the instance's node exists
   * @throws {InvalidArgumentError} if a field is invalid
   * @throws {OperationError} NoAuth if an ACL forbids creating the node
   */
  async register(instance: NewInstance): Promise<Registration> {
    checkOptions('the instance', instance, NEW_INSTANCE_FIELDS);
    const { name, address, port = null, sslPort = null, payload = null, enabled = true } = instance;
    const { id = [address, port ?? sslPort ?? []].flat().join(':') } = instance;
    const registeredMs = this.session.world.clock.wallMs();
    const serviceInstance = { name, id, address, port, sslPort, payload, registeredMs, enabled };
    const registration = new Registration(this.session, `${this.path}/${name}`, serviceInstance);
    await registration.begin();
    return registration;
  }

  /**
   * Loads the instances of a service and keeps watching them. Call it once per service and reuse the result, which
   * stays up to date.
   * @returns a load balancer over the instances. While ZooKeeper is unreachable, it uses the last known list.
   * @throws {InvalidArgumentError} if `name` or an option is invalid
   */
  async find(name: string, options: BalancerOptions = {}): Promise<Balancer> {
    checkArgument('the service name', name, NAME_OPTION);
    const { session } = this;
    const balancer = new Balancer(session.world, options);
    await new Promise<void>((resolve, reject) => {
      session
        .runWithRetry((client) => watchInstances(client, `${this.path}/${name}`, balancer, resolve))
        .catch((error: unknown) => {
          if (!session.isClosed) session.world.log.error(`stopped watching the instances of ${name}`, error);
          reject(error);
        });
    });
    return balancer;
  }

  /**
   * Closes the session, which deregisters all of its instances. Balancers keep their last list but get no more updates.
   */
  close(): Promise<void> {
    return this.session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Keeps `balancer` up to date until the client is closed. */
async function watchInstances(
  client: ZooKeeper,
  directory: string,
  balancer: Balancer,
  onInitialized: () => void,
): Promise<void> {
  const cache = await openCache(client, directory);
  let isInitialized = false;
  for await (const { type } of cache.changes()) {
    // The initial nodes arrive as one event each. Wait for all of them and update once.
    isInitialized ||= type === 'initialized';
    if (!isInitialized) continue;
    balancer.update(listInstances(cache, directory));
    onInitialized();
  }
}

/** Sorted by ID, so that all callers have the same list. */
function listInstances(cache: TreeCache, directory: string): ServiceInstance[] {
  const nodes = cache.children(directory).flatMap((name) => cache.get(`${directory}/${name}`) ?? []);
  const byEndpoint = new Map<string, ServiceInstance>();
  // If two instances share an endpoint, the later registration is the one listening there.
  for (const node of nodes.sort((a, b) => (a.stat.czxid < b.stat.czxid ? -1 : 1))) {
    const instance = cachedInstanceOf(node);
    if (instance) byEndpoint.set(endpointOf(instance), instance);
  }
  return [...byEndpoint.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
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
