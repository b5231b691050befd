/** Interoperability tests: Curator, kazoo and Zoowalk clients share a semaphore, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

/** Acquires one lease. Then, on command, acquires a second and returns the first. */
const curatorProgram = `
    var semaphore = new InterProcessSemaphoreV2(client, "/printers", 2);
    var first = semaphore.acquire();
    System.out.println("has one");
    in.readLine();
    var second = semaphore.acquire();
    System.out.println("has two");
    in.readLine();
    semaphore.returnLease(first);
    in.readLine();
`;

/** kazoo's Semaphore, patched to use Curator's node layout. By default its mutex lives at another path. */
const kazooProgram = `
import uuid
from kazoo.recipe.lock import Lock
class Turn(Lock):
    _NODE_NAME = '-lock-'
    _EXCLUDE_NAMES = ['-lock-']
client.Lock = lambda path, data: Turn(client, path, data)
semaphore = client.Semaphore('/plotters/leases', max_leases=3)
semaphore.lock_path = '/plotters/locks'
semaphore.create_path = '/plotters/leases/' + uuid.uuid4().hex + '-lease-0000000000'
semaphore.acquire()
say('has one')
sys.stdin.readline()
semaphore.release()
say('gave it back')
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], 'a semaphore shared with Curator and kazoo', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('each library gets one of three leases, and a fourth request waits', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const semaphore = new Semaphore(client, '/plotters', 3);
      await using curator = spawnCurator(running.port, curatorProgram.replace('"/printers", 2', '"/plotters", 3'));
      await curator.waitFor(/has one\n/);
      await using kazoo = spawnKazoo(running.port, kazooProgram);
      await kazoo.waitFor(/has one\n/);
      const ours = await semaphore.acquire();
      await expect(semaphore.acquire({ timeoutMs: 100 })).rejects.toThrow('RequestTimeout');
      kazoo.sendLine('give it back');
      await kazoo.waitFor(/gave it back\n/);
      const another = await semaphore.acquire();
      curator.sendLine('take another');
      await Promise.all([ours.release(), curator.waitFor(/has two\n/)]);
      await another.release();
    });
  });
});

describeWithPeers([peers.curator], "a semaphore shared with Curator's InterProcessSemaphoreV2", () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('each client waits for a lease that the other holds', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const semaphore = new Semaphore(client, '/printers', 2);
      const ours = await semaphore.acquire();
      await using curator = spawnCurator(running.port, curatorProgram);
      await curator.waitFor(/has one\n/);
      curator.sendLine('take another');
      for await (const _ of client.changes('/printers/leases', { recursive: true })) {
        if ((await client.getChildren('/printers/leases')).children.length === 3) break;
      }
      await ours.release();
      await curator.waitFor(/has two\n/);
      await expect(semaphore.acquire({ timeoutMs: 100 })).rejects.toThrow('RequestTimeout');
      const next = semaphore.acquire();
      curator.sendLine('give one back');
      await (await next).release();
    });
  });
});
