import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

describe('LeaderElection', () => {
  test("elects the next candidate when the leader's machine crashes", async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const candidate = async (name: string) =>
      new LeaderElection(await zoo.settle(zoo.connect(name, { sessionTimeoutMs: 4000 })), '/scheduler', name);
    const [alice, bob, carol] = [await candidate('alice'), await candidate('bob'), await candidate('carol')];
    expect(await zoo.settle(carol.candidates())).toEqual([]);
    const first = await zoo.settle(alice.lead());
    const second = bob.lead();
    await zoo.simulation.runFor(100);
    await expect(zoo.settle(carol.lead({ timeoutMs: 500 }))).rejects.toMatchObject({
      code: ErrorCode.RequestTimeout,
      operation: 'lead',
    });
    await zoo.simulation.runFor(100);
    expect(await zoo.settle(carol.candidates())).toEqual(['alice', 'bob']);
    zoo.simulation.machine('alice').kill();
    expect((await zoo.settle(second)).token).toBeGreaterThan(first.token);
    expect(await zoo.settle(carol.candidates())).toEqual(['bob']);
  });

  test('rejects an invalid path, name or option', async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const client = await zoo.settle(zoo.connect('alice'));
    expect(() => new LeaderElection(client, 'scheduler')).toThrow('is not a valid znode path');
    expect(() => new LeaderElection(client, '/scheduler', 7 as never)).toThrow('name must be a string, not 7');
    await expect(new LeaderElection(client, '/scheduler').lead({ until: 5 } as never)).rejects.toThrow(
      'unknown option',
    );
  });
});
