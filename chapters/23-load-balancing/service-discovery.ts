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

import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, pickLimits, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedAcl, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { SessionProvider } from '#10-client-cnxn/session/session-renewal.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { NAME_OPTION, NODE_OPTIONS, type NodeOptions, PersistentNode } from '#13-curator/nodes/persistent-node.js';
import { TreeCache } from '#13-curator/tree-cache.js';
import { BALANCER_OPTIONS, Balancer, type BalancerOptions } from '#23-load-balancing/balancer.js';
import { INSTANCE_CHANGES, type InstanceChanges, Registration } from '#23-load-balancing/registry/registration.js';
import { type Connect, RenewingSession } from '#23-load-balancing/registry/renewing-session.js';
import { serializeInstance } from '#23-load-balancing/registry/service-instance.js';
import { ServiceCache } from '#23-load-balancing/service-cache.js';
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

interface Resource {
  close(): unknown;
  once(name: 'close', listener: () => void): unknown;
}

const PORT_OPTION = integerInRange(1, 0xffff);
const NEW_INSTANCE_FIELDS: OptionSchema<NewInstance> = {
  name: required(NAME_OPTION),
  address: required(aString),
  port: PORT_OPTION,
  sslPort: PORT_OPTION,
  id: NAME_OPTION,
  ...INSTANCE_CHANGES,
};
const CLIENT_OPTION = {
  expected: 'a function that creates a client, or a client',
  matches: (value: unknown) => value instanceof ZooKeeper || aFunction.matches(value),
};

/**
 * Opens a service registry, with which a process can register instances and find services.
 * @param connect a client, which should have `renewSession` so that registrations and watches survive an expiry; or a
 * function that creates one, which is called again whenever the session is lost
 * @param path the parent of all service nodes
 * @param options the ACL of the instances' nodes and their missing parents, and limits for the first call to `connect`
 * @example
 * ```ts
 * await using client = await connect('zk1,zk2,zk3', { renewSession: true });
 * await using discovery = await openDiscovery(client, '/services');
 * await discovery.register({ name: 'payout', address: '10.0.0.7', port: 8080 });
 * // in other processes:
 * const payout = await discovery.find('payout');
 * const response = await payout.call(({ address, port }) => fetch(`http://${address}:${port}/balance`));
 * ```
 * @throws any error from the first call to `connect`
 * @throws {InvalidArgumentError} (as a rejection) if an argument is invalid
 */
export async function openDiscovery(
  connect: ZooKeeper | Connect,
  path: string,
  options: NodeOptions = {},
): Promise<ServiceDiscovery> {
  checkArgument('connect', connect, CLIENT_OPTION);
  checkedPath(path);
  checkOptions('openDiscovery options', options, NODE_OPTIONS);
  const acl = options.acl && checkedAcl(options.acl);
  const sessions = connect instanceof ZooKeeper ? connect : await RenewingSession.open(connect, options);
  return new ServiceDiscovery(sessions, path, acl);
}

/**
 * A connection to the service registry, returned by `openDiscovery`. While ZooKeeper is unreachable, its methods wait
 * until their `timeoutMs` or `signal` ends them, or until `close`.
 */
export class ServiceDiscovery implements AsyncDisposable {
  private readonly sessions: SessionProvider;
  private readonly path: string;
  private readonly acl: readonly ACL[] | undefined;
  /** The registrations and caches that are open or opening. */
  private readonly resources = new Set<Resource>();
  private closing: Promise<void> | null = null;

  /** @internal */
  constructor(sessions: SessionProvider, path: string, acl: readonly ACL[] | undefined) {
    this.sessions = sessions;
    this.path = path === '/' ? '' : path;
    this.acl = acl;
  }

  /**
   * Registers an instance of a service. It stays registered until the registration is closed or the process dies, and
   * is registered again in each new session.
   * @param limits if they end the call, the instance does not stay registered
   * @returns the registration, once the instance's node exists
   * @throws {InvalidArgumentError} if a field is invalid
   * @throws {OperationError} NoAuth if an ACL forbids creating the node
   */
  async register(instance: NewInstance, limits: CallOptions = {}): Promise<Registration> {
    checkOptions('the instance', instance, NEW_INSTANCE_FIELDS);
    checkOptions('register options', limits, CALL_OPTIONS);
    const { name, address, port = null, sslPort = null, payload = null, enabled = true } = instance;
    const { id = [address, port ?? sslPort ?? []].flat().join(':') } = instance;
    const registeredMs = this.sessions.world.clock.wallMs();
    const serviceInstance = { name, id, address, port, sslPort, payload, registeredMs, enabled };
    const path = checkedPath(`${this.path}/${name}/${id}`);
    const node = new PersistentNode(this.sessions, path, serializeInstance(serviceInstance), {
      acl: this.acl,
      ownsParent: true,
    });
    await this.track('register', node, () => node.start('register', limits));
    return new Registration(node, serviceInstance);
  }

  /**
   * Loads the instances of a service and keeps watching them.
   * @param limits apply to the initial load
   * @returns the list of instances, which emits an event for each change
   * @example
   * ```ts
   * await using payout = await discovery.watch('payout');
   * payout.on('removed', ({ address }) => pools.get(address)?.drain());
   * ```
   * @throws {InvalidArgumentError} if `name` is invalid
   */
  async watch(name: string, limits: CallOptions = {}): Promise<ServiceCache> {
    checkArgument('the service name', name, NAME_OPTION);
    checkOptions('watch options', limits, CALL_OPTIONS);
    const root = checkedPath(`${this.path}/${name}`);
    const cache = new TreeCache(this.sessions, { root, maxDepth: 1 });
    await this.track('watch', cache, () => cache.load('watch', limits));
    return new ServiceCache(cache, root, this.sessions.world.log);
  }

  /**
   * Loads the instances of a service and balances calls among them. Call it once per service and reuse the result,
   * which stays up to date.
   * @param options how to balance, and limits for the initial load
   * @returns a load balancer over the instances. While ZooKeeper is unreachable, it uses the last known list.
   * @throws {InvalidArgumentError} if `name` or an option is invalid
   */
  async find(name: string, options: BalancerOptions & CallOptions = {}): Promise<Balancer> {
    checkOptions('find options', options, { ...BALANCER_OPTIONS, ...CALL_OPTIONS });
    const { signal, timeoutMs, ...balancerOptions } = options;
    const balancer = new Balancer(this.sessions.world, balancerOptions);
    const service = await this.watch(name, { signal, timeoutMs });
    balancer.checkSource = () => service.instances;
    balancer.update(service.instances);
    service.on('change', (instances) => balancer.update(instances)).once('close', () => balancer.close());
    return balancer.once('close', () => service.close());
  }

  /**
   * Deregisters all instances, stops all watches, and settles the pending calls. Balancers refuse new calls. A
   * client that a function created is closed too, but one that was passed to `openDiscovery` stays open.
   *
   * It does not wait for an unreachable ensemble. The nodes are then deleted after a reconnect, or with the session.
   */
  async close(options: CallOptions = {}): Promise<void> {
    const limits = pickLimits(options);
    checkOptions('close options', limits, CALL_OPTIONS);
    const { sessions } = this;
    this.closing ??= sessions instanceof RenewingSession ? sessions.close() : this.closeResources();
    const { closing } = this;
    await withinLimits(sessions.world, { operation: 'close', path: this.path || '/' }, limits, () => closing);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async closeResources(): Promise<void> {
    const { currentSession } = this.sessions;
    const isClosed = new AbortController();
    const isUnreachable = currentSession.until('suspended', { signal: isClosed.signal }).catch(() => {});
    const closed = Promise.all(Array.from(this.resources, (resource) => resource.close()));
    await Promise.race([closed, isUnreachable]).finally(() => isClosed.abort());
  }

  /** Opens a resource, and remembers it for `close`. */
  private async track(operation: string, resource: Resource, open: () => Promise<unknown>): Promise<void> {
    const throwIfClosed = (isSent: boolean): void => {
      const call = { operation, path: this.path || '/', isSent, outcome: 'notDone' } as const;
      if (this.closing) throw new OperationError(ErrorCode.SessionExpired, call, 'the service discovery is closed');
    };
    throwIfClosed(false);
    this.resources.add(resource);
    resource.once('close', () => this.resources.delete(resource));
    await open().finally(() => throwIfClosed(true));
  }
}
