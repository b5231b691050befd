/**
 * A program that exercises the learner's client and recipes. A dispatcher discovers two workers and sends each payment
 * to one of them, and they pay under a lock. One line on stdin starts it, and a second stops it.
 */
import { createInterface } from 'node:readline';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openCache } from '#13-curator/tree-cache.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

const [servers = ''] = process.argv.slice(2);
/** Discards the clients' warnings, since connection loss is expected here. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });
const openClient = (): Promise<ZooKeeper> => connect(QUIET_WORLD, servers, { retryDelayMs: 100 });

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
await lines.next();
let isStopped = false;
void lines.next().then(() => {
  isStopped = true;
});

/** The worker that is paying, used to check mutual exclusion. */
let lockHolder: string | null = null;

class Worker {
  private readonly name: string;
  private readonly client: ZooKeeper;
  private readonly mutex: Mutex;
  private readonly ids: SnowflakeIds;

  constructor(name: string, client: ZooKeeper) {
    this.name = name;
    this.client = client;
    this.mutex = new Mutex(client, '/payout/turns', name);
    this.ids = new SnowflakeIds(client, '/payout/ids', name);
  }

  async pay(currency: string): Promise<void> {
    const lock = await this.mutex.acquire();
    try {
      if (lockHolder !== null) throw new Error(`${this.name} and ${lockHolder} hold the lock at the same time`);
      lockHolder = this.name;
      const path = `/payout/yours-${await this.ids.next()}`;
      await this.client.create(path, currency);
      console.log(`Created ${path}`);
    } finally {
      if (lockHolder === this.name) lockHolder = null;
      await lock.release();
    }
  }
}

const dispatcher = await openClient();
await dispatcher.create('/payout/currency', 'EUR');
const settings = await openCache(dispatcher, '/payout/currency');
const discovery = await openDiscovery(openClient, '/payout/services');
const workers = new Map<number, Worker>();
for (const port of [1, 2]) {
  workers.set(port, new Worker(`w${port}`, await openClient()));
  await discovery.register({ name: 'payout', address: '127.0.0.1', port });
}
const payout = await discovery.find('payout');

async function paymentLoop(): Promise<void> {
  while (!isStopped) {
    const currency = settings.get('/payout/currency')?.data?.toString() ?? '';
    await payout
      .call(async ({ port }) => workers.get(port ?? 0)?.pay(currency))
      .catch((error: unknown) => {
        // When a server dies, a reply may be lost, or no instance may be available for a moment.
        if (!(error instanceof KeeperException) && (error as Error).name !== 'NoInstanceError') throw error;
      });
  }
}
await Promise.all([paymentLoop(), paymentLoop()]);

await dispatcher.setData('/payout/currency', 'CHF');
for await (const _ of settings.changes()) {
  if (settings.get('/payout/currency')?.data?.toString() === 'CHF') break;
}
console.log('The end');
process.exit(0);
