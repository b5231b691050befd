/**
 * The registry that programs with Dubbo share. Each of them lists itself below the service, as long as it lives, and a consumer
 * follows three lists:
 *
 *     /dubbo/shop.Payout/providers      who offers it
 *                       /consumers      who calls it: nobody but people reads this one
 *                       /configurators  what administrators have set, such as weights and time-outs
 *                       /routers        who may call whom
 *
 * Invariant: whatever happened to sessions and connections, the lists are told again as they are, and who lives is in them.
 *
 * @apache dubbo.registry.zookeeper.ZookeeperRegistry
 */
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { RenewingSession } from '#23-load-balancing/renewing-session.js';
import { maintainEphemeralNode } from '#24-kafka-and-dubbo/persistent-node.js';
import { type Category, categoryPath, urlDecode, urlEncode } from '#24-kafka-and-dubbo/service-url.js';

/** Is called with each list when it has changed: URLs, in no order. */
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
   * @param connect makes a client, whenever the last session is lost
   * @param root which programs see each other
   */
  static async open(connect: () => Promise<ZooKeeper>, root = '/dubbo'): Promise<ServiceRegistry> {
    return new ServiceRegistry(await RenewingSession.open(connect), root);
  }

  /**
   * Lists a program among the providers of a service.
   * @param url where and how it is called: `dubbo://w1:20880/shop.Payout?application=payout`
   * @returns when others can see it
   * @throws {InvalidArgumentError} (as a rejection)
   */
  async provide(url: string): Promise<void> {
    await this.register(url, 'providers');
  }

  /**
   * Lists a program among the consumers of a service, and follows what consumers have to know.
   * @param url who it is: `consumer://alice/shop.Payout?application=shop`
   * @returns when each list was told once
   */
  async consume(url: string, notify: NotifyListener): Promise<void> {
    await this.register(url, 'consumers');
    await Promise.all(
      SUBSCRIBED_CATEGORIES.map((category) => this.subscribe(categoryPath(this.root, url, category), category, notify)),
    );
  }

  /** Ends the session: the program leaves all lists at once. */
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
   * Does something that lasts, in each session anew.
   * @returns when it has called `onStarted` first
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
          if (!session.isClosed) session.world.log.error(`${path} is not looked after any more`, error);
          reject(error);
        });
    });
  }
}
