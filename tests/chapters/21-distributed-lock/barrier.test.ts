import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';

test('blocks waiters until it is removed, even if only briefly or while they are disconnected', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice'));
  const others = await zoo.settle(Promise.all([zoo.connect('bob'), zoo.connect('carol'), zoo.connect('dave')]));
  const barrier = new Barrier(client, '/a/barrier');
  await zoo.settle(barrier.wait());
  await zoo.settle(barrier.set());
  await zoo.settle(barrier.set());
  const released: number[] = [];
  const waiting = others.map((other, index) =>
    new Barrier(other, '/a/barrier').wait().then(() => released.push(index)),
  );
  const closed = waiting.pop();
  const sessionExpired = expect(closed).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
  await expect(zoo.settle(barrier.wait({ timeoutMs: 500 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
  await zoo.settle(others[2]?.close() ?? Promise.reject());
  await zoo.settle(sessionExpired);
  expect(released).toEqual([]);
  zoo.simulation.network.partition('carol', 'server');
  await zoo.settle(Promise.all([barrier.remove(), barrier.set()]));
  await zoo.settle(waiting[0] ?? Promise.reject());
  expect(released).toEqual([0]);
  await zoo.settle(barrier.remove());
  await zoo.settle(barrier.remove());
  zoo.simulation.network.heal();
  await zoo.settle(waiting[1] ?? Promise.reject());
});

const curatorProgram = `
    System.out.println("waits");
    new DistributedBarrier(client, "/barrier").waitOnBarrier();
    System.out.println("goes on");
    in.readLine();
    new DistributedBarrier(client, "/barrier").setBarrier();
    System.out.println("set");
    in.readLine();
    new DistributedBarrier(client, "/barrier").removeBarrier();
    in.readLine();
`;
const kazooProgram = `
say('waits')
client.Barrier('/barrier').wait()
say('goes on')
sys.stdin.readline()
client.Barrier('/barrier').create()
say('set')
sys.stdin.readline()
client.Barrier('/barrier').remove()
sys.stdin.readline()
`;

describeWithPeers([peers.curator, peers.kazoo], 'a barrier shared with', () => {
  describeServers('others on', (server) => {
    const running = useSharedServer(server);

    test.each([
      ['Curator', (port: number) => spawnCurator(port, curatorProgram)],
      ['kazoo', (port: number) => spawnKazoo(port, kazooProgram)],
    ] as const)('%s', async (_, start) => {
      await using client = await connect(`127.0.0.1:${running.port}`);
      const barrier = new Barrier(client, '/barrier');
      await barrier.set();
      await using other = start(running.port);
      expect(await other.waitFor(/waits\n/)).not.toContain('goes on');
      await barrier.remove();
      await other.waitFor(/goes on\n/);
      other.sendLine('set it');
      await other.waitFor(/set\n/);
      await expect(barrier.wait({ timeoutMs: 50 })).rejects.toThrow('RequestTimeout');
      other.sendLine('remove it');
      await barrier.wait();
    });
  });
});
