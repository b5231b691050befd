/** Interoperability tests: Curator, kazoo and Zoowalk clients share a queue, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { pageExamples } from '#tests/harness/page-examples.node.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

const ITEMS = 30;

/**
 * Each peer program puts its items and prints every item it takes. It holds the item `keep` until it reads a line on
 * stdin.
 */
const curatorProgram = `
    var serializer = new QueueSerializer<String>() {
      public byte[] serialize(String item) { return item.getBytes(); }
      public String deserialize(byte[] bytes) { return new String(bytes); }
    };
    var consumer = new QueueConsumer<String>() {
      public void consumeMessage(String item) throws Exception {
        System.out.println("took " + item + ";");
        if (item.equals("keep")) in.readLine();
      }
      public void stateChanged(CuratorFramework client, org.apache.curator.framework.state.ConnectionState state) {}
    };
    var queue = ${pageExamples('site/recipes.md', 'java').find(({ heading }) => heading === 'Work queues')?.code}
    queue.start();
    for (int i = 0; i < ${ITEMS}; i++) queue.put("curator " + i);
    queue.flushPuts(1, TimeUnit.MINUTES);
    System.out.println("ready");
    Thread.currentThread().join();
`;

const kazooProgram = `
queue = client.LockingQueue('/jobs')
for i in range(${ITEMS}):
    queue.put(b'kazoo %d' % i)
say('ready')
while True:
    item = queue.get()
    say('took', item.decode('latin1') + ';')
    if item == b'keep':
        sys.stdin.readline()
    queue.consume()
`;

/** Takes items until the queue is empty, which includes waiting for the items that others have claimed. */
async function drain(queue: Queue, take: () => Promise<void>): Promise<void> {
  while ((await queue.size()) > 0) await take();
}

describeWithPeers([peers.curator, peers.kazoo], 'a queue shared with', () => {
  describeServers('others on', (server) => {
    const running = useSharedServer(server);

    test.each([
      ['curator', (port: number) => spawnCurator(port, curatorProgram)],
      ['kazoo', (port: number) => spawnKazoo(port, kazooProgram)],
    ] as const)('%s: each item goes to one consumer, and a claimed item to no other', async (format, start) => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const queue = new Queue(client, '/jobs', { format });
      await queue.put('keep');
      await using other = start(running.port);
      let output = await other.waitFor(/took keep;\n/);
      // The peer is blocked on that item, so we get the next ones, including those that the peer put.
      const ours: string[] = [];
      const takeOne = async (): Promise<void> => {
        const item = await queue.take({ timeoutMs: 200 }).catch(() => null);
        if (!item) return;
        ours.push(String(item.data));
        await item.done();
      };
      if (!output.includes('ready')) output += await other.waitFor(/ready\n/);
      for (let index = 0; index < ITEMS; index++) await queue.put(`ours ${index}`);
      while (ours.length < ITEMS / 2) await takeOne();
      other.sendLine('go on');
      await drain(queue, takeOne);
      await queue.put('last');
      output += await other.waitFor(/took last;\n/);
      await drain(queue, takeOne);
      const theirs = [...output.matchAll(/took (.*?);\n/g)].map(([, item]) => item);
      const all = [format, 'ours'].flatMap((producer) =>
        Array.from({ length: ITEMS }, (_, index) => `${producer} ${index}`),
      );
      expect([...ours, ...theirs].sort()).toEqual([...all, 'keep', 'last'].sort());
      if (format === 'curator') proves('RE-15');
    });
  });
});
