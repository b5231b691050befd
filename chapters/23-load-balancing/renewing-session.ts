/**
 * Replaces a client whenever its session is lost. A `ZooKeeper` object is tied to one session, but long-lived state
 * such as a service registration has to outlast it.
 *
 * @apache curator.ConnectionState
 */
import type { World } from '#00-introduction/world.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retry-loop.js';

export type Connect = () => Promise<ZooKeeper>;

/**
 * The maximum random delay before each attempt. The jitter keeps clients from reconnecting all at once after an outage.
 */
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

  /** @throws any error from the first call to `connect`. Later failures are retried until one succeeds. */
  static async open(connect: Connect): Promise<RenewingSession> {
    return new RenewingSession(connect, await connect());
  }

  get world(): World {
    return this.client.world;
  }

  get isClosed(): boolean {
    return this.wasClosed;
  }

  /** The client of the latest session, which may already be lost. */
  get currentClient(): ZooKeeper {
    return this.client;
  }

  /**
   * Runs an operation, and reruns it after a connection loss or in a new session after a session loss.
   * @throws any other error from `run`, or any error after `close`
   */
  async runWithRetry<T>(run: (client: ZooKeeper) => Promise<T>): Promise<T> {
    for (;;) {
      const client = await this.liveClient();
      try {
        return await withRetry(client, () => run(client));
      } catch (error) {
        // An authentication failure would recur in the next session.
        if (this.wasClosed || client.status !== 'lost' || client.state === 'AuthFailed') throw error;
      }
    }
  }

  /** Closes the session, which deletes its ephemeral nodes. */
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
        world.log.warn('cannot open a new session; retrying', error);
      }
      if (this.client.status !== 'lost') break;
    }
    if (this.wasClosed) await this.client.close();
    return this.client;
  }
}
