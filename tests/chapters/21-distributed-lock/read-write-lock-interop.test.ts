/**
 * Interoperability tests: Curator, kazoo and Zoowalk clients share a read-write lock, on Apache's server and on ours.
 */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import type { InteractiveProcess } from '#tests/processes/interactive-process.node.js';

/** Each peer program acquires the read lock and then the write lock, advancing one step per line on stdin. */
const curatorProgram = `
    var lock = new InterProcessReadWriteLock(client, "/lock");
    for (var one : new InterProcessMutex[] { lock.readLock(), lock.writeLock() }) {
      one.acquire();
      System.out.println("has it");
      in.readLine();
      one.release();
      System.out.println("released");
      in.readLine();
    }
`;
const kazooProgram = `
for lock in (client.ReadLock('/lock', extra_lock_patterns=['__WRIT__']),
             client.WriteLock('/lock', extra_lock_patterns=['__WRIT__', '__READ__'])):
    lock.acquire()
    say('has it')
    sys.stdin.readline()
    lock.release()
    say('released')
    sys.stdin.readline()
`;

async function waitForContenders(client: ZooKeeper, count: number): Promise<void> {
  for await (const _ of client.changes('/lock', { recursive: true })) {
    if ((await client.getChildren('/lock')).children.length === count) return;
  }
}

describeWithPeers([peers.kazoo, peers.curator], 'a read-write lock shared with Curator and kazoo', () => {
  describeServers('with', (server) => {
    const running = useSharedServer(server);

    test.each<[string, (port: number) => InteractiveProcess]>([
      ["Curator's InterProcessReadWriteLock", (port) => spawnCurator(port, curatorProgram)],
      ["kazoo's ReadLock and WriteLock, configured with our lock names", (port) => spawnKazoo(port, kazooProgram)],
    ])('%s', async (_, start) => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const lock = new ReadWriteLock(client, '/lock');
      const reading = await lock.read();
      await using other = start(running.port);
      // Both clients hold the read lock.
      await other.waitFor(/has it\n/);
      await reading.release();
      const writing = lock.write();
      await waitForContenders(client, 2);
      other.sendLine('release it');
      await other.waitFor(/released\n/);
      const written = await writing;
      // The peer requests the write lock and waits for ours.
      other.sendLine('go on');
      await waitForContenders(client, 2);
      const readingAgain = lock.read();
      await waitForContenders(client, 3);
      await written.release();
      expect(await other.waitFor(/has it\n/)).toBe('has it\n');
      expect((await client.getChildren('/lock')).children).toHaveLength(2);
      other.sendLine('release it');
      await (await readingAgain).release();
    });
  });
});
