/**
 * One session after the other. A client ends with its session, and what a program has to keep up for years, such as its entry
 * in a list, needs the next one then.
 *
 * @apache curator.ConnectionState
 */
import type { World } from '#00-introduction/world.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retry-loop.js';

export type Connect = () => Promise<ZooKeeper>;

/** The longest pause between two attempts: not all who have lost the same servers should come back in the same moment. */
const MAX_RECONNECT_DELAY_MS = 1000;

export class RenewingSession {
  private readonly connect: Connect;
  private client: ZooKeeper;
  private pendingRenewal: Promise<ZooKeeper> | null = null;
  private wasClosed = false;

  private constructor(connect: Connect, client: ZooKeeper) {
    this.connect = connect;
    this.client = client;
  }

  /** @throws what `connect` is rejected with, the first time. Later it is called again until it succeeds */
  static async open(connect: Connect): Promise<RenewingSession> {
    return new RenewingSession(connect, await connect());
  }

  get world(): World {
    return this.client.world;
  }

  get isClosed(): boolean {
    return this.wasClosed;
  }

  /** The client of the latest session, which may be lost. */
  get currentClient(): ZooKeeper {
    return this.client;
  }

  /**
   * Does something, and does it anew when the connection breaks meanwhile, or the session is lost.
   * @throws what `run` is rejected with for other reasons, or when this is closed
   */
  async runWithRetry<T>(run: (client: ZooKeeper) => Promise<T>): Promise<T> {
    for (;;) {
      const client = await this.liveClient();
      try {
        return await withRetry(client, () => run(client));
      } catch (error) {
        // Who was refused for who it is would be refused in the next session, too.
        if (this.wasClosed || client.status !== 'lost' || client.state === 'AuthFailed') throw error;
      }
    }
  }

  /** Ends the session: its ephemeral nodes go. */
  async close(): Promise<void> {
    this.wasClosed = true;
    await this.client.close();
  }

  private async liveClient(): Promise<ZooKeeper> {
    if (this.wasClosed || this.client.status !== 'lost') return this.client;
    this.pendingRenewal ??= this.renew().finally(() => {
      this.pendingRenewal = null;
    });
    return this.pendingRenewal;
  }

  private async renew(): Promise<ZooKeeper> {
    const { world } = this;
    while (!this.wasClosed) {
      await new Promise<void>((resolve) => {
        world.clock.schedule(world.random.integer(MAX_RECONNECT_DELAY_MS), resolve);
      });
      try {
        this.client = await this.connect();
      } catch (error) {
        world.log.warn('no new session yet', error);
      }
      if (this.client.status !== 'lost') break;
    }
    if (this.wasClosed) await this.client.close();
    return this.client;
  }
}
