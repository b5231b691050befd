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
import { LastingSession } from '#23-load-balancing/renewing-session.js';
import { keepNode } from '#24-kafka-and-dubbo/persistent-node.js';
import { type Category, decoded, directoryOf, encoded } from '#24-kafka-and-dubbo/service-url.js';

/** Is called with each list when it has changed: URLs, in no order. */
export type Notify = (category: Category, urls: readonly string[]) => void;

const FOLLOWED: readonly Category[] = ['providers', 'configurators', 'routers'];

export class ServiceRegistry implements AsyncDisposable {
  private readonly session: LastingSession;
  private readonly root: string;

  private constructor(session: LastingSession, root: string) {
    this.session = session;
    this.root = root;
  }

  /**
   * @param connect makes a client, whenever the last session is lost
   * @param root which programs see each other
   */
  static async open(connect: () => Promise<ZooKeeper>, root = '/dubbo'): Promise<ServiceRegistry> {
    return new ServiceRegistry(await LastingSession.open(connect), root);
  }

  /**
   * Lists a program among the providers of a service.
   * @param url where and how it is called: `dubbo://w1:20880/shop.Payout?application=payout`
   * @returns when others can see it
   * @throws {InvalidArgumentError} (as a rejection)
   */
  async provide(url: string): Promise<void> {
    await this.list(url, 'providers');
  }

  /**
   * Lists a program among the consumers of a service, and follows what consumers have to know.
   * @param url who it is: `consumer://alice/shop.Payout?application=shop`
   * @returns when each list was told once
   */
  async consume(url: string, notify: Notify): Promise<void> {
    await this.list(url, 'consumers');
    await Promise.all(FOLLOWED.map((category) => this.follow(directoryOf(this.root, url, category), category, notify)));
  }

  /** Ends the session: the program leaves all lists at once. */
  close(): Promise<void> {
    return this.session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private list(url: string, category: Category): Promise<void> {
    const directory = directoryOf(this.root, url, category);
    const path = `${directory}/${encoded(url)}`;
    return this.keepOn(path, async (client, isThere) => {
      await client.ensurePath(directory);
      await keepNode(client, { path, data: new URL(url).hostname, isThere });
    });
  }

  private follow(directory: string, category: Category, notify: Notify): Promise<void> {
    return this.keepOn(directory, async (client, isTold) => {
      await client.ensurePath(directory);
      for await (const _ of client.changes(directory)) {
        const { children } = await client.getChildren(directory);
        notify(
          category,
          children.flatMap((name) => decoded(name) ?? []),
        );
        isTold();
      }
    });
  }

  /**
   * Does something that lasts, in each session anew.
   * @returns when it has called `isBegun` first
   */
  private keepOn(path: string, run: (client: ZooKeeper, isBegun: () => void) => Promise<void>): Promise<void> {
    const { session } = this;
    return new Promise((isBegun, reject) => {
      session
        .persist((client) => run(client, isBegun))
        .catch((error: unknown) => {
          if (!session.isClosed) session.world.log.error(`${path} is not looked after any more`, error);
          reject(error);
        });
    });
  }
}
