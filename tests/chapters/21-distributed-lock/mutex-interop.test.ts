/** Interoperability tests: Curator, kazoo and Zoowalk clients share a mutex, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import type { InteractiveProcess } from '#tests/processes/interactive-process.node.js';

const ROUNDS = 20;

/**
 * Each peer program acquires the lock, reports it, releases it on command, and then contends for it ROUNDS more times.
 */
const curatorProgram = `
    var lock = new InterProcessMutex(client, "/lock");
    lock.acquire();
    System.out.println("has it");
    in.readLine();
    lock.release();
    for (int i = 0; i < ${ROUNDS}; i++) {
      lock.acquire();
      client.create().forPath("/inside");
      client.delete().forPath("/inside");
      lock.release();
    }
    System.out.println("done");
    in.readLine();
`;

const kazooProgram = (lock: string): string => `
from kazoo.recipe.lock import Lock
${lock}
lock.acquire()
say('has it')
sys.stdin.readline()
lock.release()
for i in range(${ROUNDS}):
    with lock:
        client.create('/inside')
        client.delete('/inside')
say('done')
sys.stdin.readline()
`;
const KAZOO_LOCK = "lock = Lock(client, '/lock', extra_lock_patterns=['-lock-'])";
/** Curator ignores nodes with other lock names, so kazoo has to use Curator's. */
const KAZOO_LOCK_FOR_CURATOR = `
class SharedLock(Lock):
    _NODE_NAME = '-lock-'
    _EXCLUDE_NAMES = ['-lock-']
lock = SharedLock(client, '/lock')`;

async function contend(client: ZooKeeper, mutex: Mutex): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const lock = await mutex.acquire();
    // Fails with NodeExists if another client is in the critical section.
    await client.create('/inside');
    await client.delete('/inside');
    await lock.release();
  }
}

/** Waits until the lock has `count` contenders. */
async function waitForContenders(client: ZooKeeper, count: number): Promise<void> {
  for await (const _ of client.changes('/lock', { recursive: true })) {
    if ((await client.getChildren('/lock')).children.length === count) return;
  }
}

describeWithPeers([peers.kazoo, peers.curator], 'a mutex shared with Curator and kazoo', () => {
  describeServers('with', (server) => {
    const running = useSharedServer(server);

    const share = async (start: readonly (() => InteractiveProcess)[]): Promise<void> => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const mutex = new Mutex(client, '/lock');
      const ours = await mutex.acquire();
      const others: InteractiveProcess[] = [];
      try {
        for (const spawn of start) {
          others.push(spawn());
          await waitForContenders(client, others.length + 1);
        }
        const again = mutex.acquire();
        await waitForContenders(client, others.length + 2);
        await ours.release();
        // The peers acquire the lock in FIFO order, each after its predecessor releases it.
        for (const other of others) {
          expect(await other.waitFor(/has it\n/)).toBe('has it\n');
          other.sendLine('let it go');
        }
        await (await again).release();
        await Promise.all([contend(client, mutex), ...others.map((other) => other.waitFor(/done\n/))]);
      } finally {
        for (const other of others) await other[Symbol.asyncDispose]();
      }
    };

    test("kazoo's Lock, configured with our lock name", async () => {
      await share([() => spawnKazoo(running.port, kazooProgram(KAZOO_LOCK))]);
    });

    test("Curator's InterProcessMutex, and kazoo's Lock with Curator's node names", async () => {
      await share([
        () => spawnCurator(running.port, curatorProgram),
        () => spawnKazoo(running.port, kazooProgram(KAZOO_LOCK_FOR_CURATOR)),
      ]);
    });
  });
});
