/** Programs with Curator, with kazoo and with ours share one lock, on Apache's server and ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { describeServers, describeWithPeers, useSharedServer } from '#testing/harness/describe-servers.js';
import { spawnCurator } from '#testing/peers/curator.node.js';
import { spawnKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';
import type { InteractiveProcess } from '#testing/processes/interactive-process.node.js';

const ROUNDS = 20;

/** Each program takes the lock, says so, gives it back when it is told to, and then takes it again and again. */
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
/** Curator takes no notice of nodes that are called otherwise than its own. */
const KAZOO_LOCK_FOR_CURATOR = `
class SharedLock(Lock):
    _NODE_NAME = '-lock-'
    _EXCLUDE_NAMES = ['-lock-']
lock = SharedLock(client, '/lock')`;

async function takeTurns(client: ZooKeeper, mutex: Mutex): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const lock = await mutex.acquire();
    // NodeExists when somebody else is inside.
    await client.create('/inside');
    await client.delete('/inside');
    await lock.release();
  }
}

/** Waits until so many stand in line. */
async function untilInLine(client: ZooKeeper, count: number): Promise<void> {
  for await (const _ of client.changes('/lock', { recursive: true })) {
    if ((await client.getChildren('/lock')).children.length === count) return;
  }
}

describeWithPeers([peers.kazoo, peers.curator], 'one lock for programs of all kinds', () => {
  describeServers('with', (server) => {
    const running = useSharedServer(server);

    const share = async (start: readonly (() => InteractiveProcess)[]): Promise<void> => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const mutex = new Mutex(client, '/lock');
      const ours = await mutex.acquire();
      const others: InteractiveProcess[] = [];
      try {
        for (const one of start) {
          others.push(one());
          await untilInLine(client, others.length + 1);
        }
        const again = mutex.acquire();
        await untilInLine(client, others.length + 2);
        await ours.release();
        // In the order in which they came, each when the one before it lets it go.
        for (const other of others) {
          expect(await other.waitFor(/has it\n/)).toBe('has it\n');
          other.sendLine('let it go');
        }
        await (await again).release();
        await Promise.all([takeTurns(client, mutex), ...others.map((other) => other.waitFor(/done\n/))]);
      } finally {
        for (const other of others) await other[Symbol.asyncDispose]();
      }
    };

    test("kazoo's Lock, that is told of ours", async () => {
      await share([() => spawnKazoo(running.port, kazooProgram(KAZOO_LOCK))]);
    });

    test("Curator's InterProcessMutex, and kazoo's Lock with its names", async () => {
      await share([
        () => spawnCurator(running.port, curatorProgram),
        () => spawnKazoo(running.port, kazooProgram(KAZOO_LOCK_FOR_CURATOR)),
      ]);
    });
  });
});
