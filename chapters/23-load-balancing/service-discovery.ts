/**
 * Who offers a service, and where. Programs register, others have the list, and both go on when ZooKeeper does not.
 *
 *     /services/payout/10.0.0.7:8080    an ephemeral node with JSON in it
 *                      10.0.0.8:8080
 *
 * Programs with Curator's service discovery see the same services.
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

/** A program that offers a service. */
export interface NewInstance extends InstanceChanges {
  /** Of the service. */
  readonly name: string;
  /** Where callers reach it. */
  readonly address: string;
  readonly port?: number;
  /** For connections with TLS. */
  readonly sslPort?: number;
  /**
   * What no other instance of the service is called. Default: address and port, so that a program that was started again takes
   * the place of its old entry.
   */
  readonly id?: string;
}

const PORT_OPTION = integerInRange(1, 0xffff);
const NAME_OPTION = {
  expected: 'a text without a slash, which is not empty',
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
 * Opens the list of all services.
 * @param connect makes a client. It is called again whenever the session is lost, so that this program comes back to the list
 * @param path below which the services are
 * @example
 * ```ts
 * await using discovery = await openDiscovery(() => connect('zk1,zk2,zk3'), '/services');
 * await discovery.register({ name: 'payout', address: '10.0.0.7', port: 8080 });
 * // in other programs:
 * const payout = await discovery.find('payout');
 * const answer = await payout.call(({ address, port }) => fetch(`http://${address}:${port}/balance`));
 * ```
 * @throws what `connect` is rejected with, the first time
 * @throws {InvalidArgumentError} (as a rejection)
 */
export async function openDiscovery(connect: Connect, path: string): Promise<ServiceDiscovery> {
  checkArgument('connect', connect, aFunction);
  checkedPath(path);
  return new ServiceDiscovery(await RenewingSession.open(connect), path);
}

/** What `openDiscovery` gives. */
export class ServiceDiscovery implements AsyncDisposable {
  private readonly session: RenewingSession;
  private readonly path: string;

  /** @internal */
  constructor(session: RenewingSession, path: string) {
    this.session = session;
    this.path = path === '/' ? '' : path;
  }

  /**
   * Puts this program into the list of those who offer a service. It stays there as long as it lives; after it has lost its
   * session, it comes back by itself.
   * @returns when others can see it
   * @throws {InvalidArgumentError}
   * @throws {OperationError} NoAuth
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
   * Follows the list of those who offer a service. To be called once, and kept: the list stays up to date.
   * @returns what divides calls among them. When ZooKeeper can't be reached, it goes on with the last list
   * @throws {InvalidArgumentError}
   */
  async find(name: string, options: BalancerOptions = {}): Promise<Balancer> {
    checkArgument('the name of the service', name, NAME_OPTION);
    const { session } = this;
    const balancer = new Balancer(session.world, options);
    await new Promise<void>((resolve, reject) => {
      session
        .runWithRetry((client) => watchInstances(client, `${this.path}/${name}`, balancer, resolve))
        .catch((error: unknown) => {
          if (!session.isClosed) session.world.log.error(`the list of ${name} is not followed any more`, error);
          reject(error);
        });
    });
    return balancer;
  }

  /** Ends the session: this program leaves all lists, and what it has found stays as it is. */
  close(): Promise<void> {
    return this.session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** @returns when the client is closed */
async function watchInstances(
  client: ZooKeeper,
  directory: string,
  balancer: Balancer,
  onInitialized: () => void,
): Promise<void> {
  const cache = await openCache(client, directory);
  let isInitialized = false;
  for await (const { type } of cache.changes()) {
    // What was there at the beginning is told one by one, and looked at once.
    isInitialized ||= type === 'initialized';
    if (!isInitialized) continue;
    balancer.update(listInstances(cache, directory));
    onInitialized();
  }
}

/** In the order of their ids, so that all callers have the same list. */
function listInstances(cache: TreeCache, directory: string): ServiceInstance[] {
  const nodes = cache.children(directory).flatMap((name) => cache.get(`${directory}/${name}`) ?? []);
  const byEndpoint = new Map<string, ServiceInstance>();
  // Whoever has registered last is the one that listens there.
  for (const node of nodes.sort((a, b) => (a.stat.czxid < b.stat.czxid ? -1 : 1))) {
    const instance = cachedInstanceOf(node);
    if (instance) byEndpoint.set(endpointOf(instance), instance);
  }
  return [...byEndpoint.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** One change does not make it parse the whole list again. */
const parsedInstances = new WeakMap<CachedNode, ServiceInstance | null>();

function cachedInstanceOf(node: CachedNode): ServiceInstance | null {
  let instance = parsedInstances.get(node);
  if (instance === undefined) {
    instance = deserializeInstance(node.data);
    parsedInstances.set(node, instance);
  }
  return instance;
}
