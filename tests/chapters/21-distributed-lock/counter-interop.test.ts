/** Interoperability tests: Curator, kazoo and Zoowalk clients share a counter, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Counter, type CounterFormat } from '#21-distributed-lock/counter.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

const TIMES = 50;

/** Each peer program increments the counter TIMES times, waits for a line on stdin, and prints the value. */
const curatorProgram = (kind: string): string => `
    var counter = new ${kind}(client, "/count", new RetryForever(1));
    for (int i = 0; i < ${TIMES}; i++) if (!counter.increment().succeeded()) throw new Exception("not added");
    System.out.println("done");
    in.readLine();
    System.out.println("reads " + counter.get().postValue());
    in.readLine();
`;
const sharedCount = `
    var counter = new SharedCount(client, "/count", 0);
    counter.start();
    for (int i = 0; i < ${TIMES}; i++) {
      while (!counter.trySetCount(counter.getVersionedValue(), counter.getCount() + 1)) {}
    }
    System.out.println("done");
    in.readLine();
    counter.close();
    counter = new SharedCount(client, "/count", 0);
    counter.start();
    System.out.println("reads " + counter.getCount());
    in.readLine();
`;
const kazooProgram = (options: string): string => `
counter = client.Counter('/count'${options})
for i in range(${TIMES}):
    counter += 1
say('done')
sys.stdin.readline()
say('reads', counter.value)
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], 'a counter shared with Curator and kazoo', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test.each<[CounterFormat, { readonly curator: readonly string[]; readonly kazoo: readonly string[] }]>([
      ['int64', { curator: [curatorProgram('DistributedAtomicLong')], kazoo: [] }],
      [
        'int32',
        { curator: [curatorProgram('DistributedAtomicInteger'), sharedCount], kazoo: [', support_curator=True'] },
      ],
      ['text', { curator: [], kazoo: [''] }],
    ])('as %s', async (format, { curator, kazoo }) => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const counter = new Counter(client, '/count', { format });
      // SharedCount is the only peer that does not read an empty node as 0.
      await counter.set(0);
      const others = [
        ...curator.map((program) => spawnCurator(running.port, program)),
        ...kazoo.map((options) => spawnKazoo(running.port, kazooProgram(options))),
      ];
      try {
        for (let time = 0; time < TIMES; time++) await counter.add(1);
        for (const other of others) await other.waitFor(/done\n/);
        const count = TIMES * (others.length + 1);
        expect(await counter.value()).toBe(count);
        for (const other of others) {
          other.sendLine('what do you read?');
          expect(await other.waitFor(/reads .*\n/)).toContain(`reads ${count}\n`);
        }
        if (format === 'int32') proves('RE-12', 'RE-13');
      } finally {
        for (const other of others) await other[Symbol.asyncDispose]();
        await client.delete('/count');
      }
    });
  });
});
