/**
 * Dubbo's service registry. Each process registers an ephemeral node under the service, and a consumer subscribes to
 * three of the four categories:
 *
 *     /dubbo/shop.Payout/providers      the processes that offer the service
 *                       /consumers      the processes that call it; read only by operators
 *                       /configurators  administrators' overrides, such as weights and timeouts
 *                       /routers        rules for which consumers may call which providers
 *
 * Invariant: after any connection or session loss, live processes are registered again and subscribers receive the
 * current lists.
 *
 * @apache dubbo.registry.zookeeper.ZookeeperRegistry
 */
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { RenewingSession } from '#23-load-balancing/registry/renewing-session.js';
import { type Category, categoryPath, urlDecode, urlEncode } from '#24-kafka-and-dubbo/dubbo/service-url.js';
import { maintainEphemeralNode } from '#24-kafka-and-dubbo/persistent-node.js';

/** Called with the full, unordered list of URLs in a category whenever it changes. */
export type NotifyListener = (category: Category, urls: readonly string[]) => void;

const SUBSCRIBED_CATEGORIES: readonly Category[] = ['providers', 'configurators', 'routers'];

export class ServiceRegistry implements AsyncDisposable {
  private readonly session: RenewingSession;
  private readonly root: string;

  private constructor(session: RenewingSession, root: string) {
    this.session = session;
    this.root = root;
  }

  /**
   * @param connect creates a client, initially and after each session loss
   * @param root the registry's root path. Only processes with the same root see each other.
   */
  static async open(connect: () => Promise<ZooKeeper>, root = '/dubbo'): Promise<ServiceRegistry> {
    return new ServiceRegistry(await RenewingSession.open(connect), root);
  }

  /**
   * Registers this process as a provider of a service.
   * @param url its address and protocol, such as `dubbo://w1:20880/shop.Payout?application=payout`
   * @returns a promise that resolves once its node exists
   * @throws {InvalidArgumentError} (as a rejection) if `url` is not a service URL
   */
  async provide(url: string): Promise<void> {
    await this.register(url, 'providers');
  }

  /**
   * Registers this process as a consumer of a service, and subscribes to its providers, configurators and routers.
   * @param url identifies the consumer, such as `consumer://alice/shop.Payout?application=shop`
   * @returns a promise that resolves once `notify` has been called for each category
   */
  async consume(url: string, notify: NotifyListener): Promise<void> {
    await this.register(url, 'consumers');
    await Promise.all(
      SUBSCRIBED_CATEGORIES.map((category) => this.subscribe(categoryPath(this.root, url, category), category, notify)),
    );
  }

  /** Closes the session, which removes all of its registrations at once. */
  close(): Promise<void> {
    return this.session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private register(url: string, category: Category): Promise<void> {
    const directory = categoryPath(this.root, url, category);
    const path = `${directory}/${urlEncode(url)}`;
    return this.runInEverySession(path, async (client, onCreated) => {
      await client.ensurePath(directory);
      await maintainEphemeralNode(client, { path, data: new URL(url).hostname, onCreated });
    });
  }

  private subscribe(directory: string, category: Category, notify: NotifyListener): Promise<void> {
    return this.runInEverySession(directory, async (client, onNotified) => {
      await client.ensurePath(directory);
      for await (const _ of client.changes(directory)) {
        const { children } = await client.getChildren(directory);
        notify(
          category,
          children.flatMap((name) => urlDecode(name) ?? []),
        );
        onNotified();
      }
    });
  }

  /**
   * Runs a long-lived task, and restarts it in each new session.
   * @returns a promise that resolves when the task first calls `onStarted`
   */
  private runInEverySession(
    path: string,
    run: (client: ZooKeeper, onStarted: () => void) => Promise<void>,
  ): Promise<void> {
    const { session } = this;
    return new Promise((onStarted, reject) => {
      session
        .runWithRetry((client) => run(client, onStarted))
        .catch((error: unknown) => {
          if (!session.isClosed) session.world.log.error(`stopped maintaining ${path}`, error);
          reject(error);
        });
    });
  }
}
