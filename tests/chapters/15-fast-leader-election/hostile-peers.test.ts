/** Fuzz tests that send random and corrupted messages to the election ports of a simulated ensemble. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { encodeNotification } from '#15-fast-leader-election/notification.js';
import { createElectionPlan } from '#simulator/cluster/election/election-plan.js';
import { ELECTION_PORT, SimulatedElection } from '#simulator/cluster/election/simulated-election.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const EXTREMES = [0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n), 1n << 32n];

/** A random 64-bit integer, biased toward small and boundary values. */
function anyLong(random: SeededRandom): bigint {
  if (random.withProbability(1 / 2)) return BigInt(random.integer(8));
  if (random.withProbability(1 / 2)) return EXTREMES[random.integer(EXTREMES.length)] as bigint;
  return BigInt.asIntN(64, (BigInt(random.integer(2 ** 32)) << 32n) | BigInt(random.integer(2 ** 32)));
}

function anyNotification(random: SeededRandom): Buffer {
  const states = ['looking', 'following', 'leading', 'observing'] as const;
  return encodeNotification({
    vote: {
      leader: serverId(anyLong(random)),
      zxid: zxid(anyLong(random)),
      electionEpoch: anyLong(random),
      peerEpoch: anyLong(random),
      state: states[random.integer(4)] as 'looking',
      version: random.integer(4),
    },
    config: random.withProbability(1 / 2) ? '' : `server.1=x:1:2\nversion=${random.integer(3)}`,
  });
}

/** Overwrites some bytes and sometimes truncates the message. */
function corrupt(bytes: Buffer, random: SeededRandom): Buffer {
  const copy = Buffer.from(bytes);
  for (let i = random.integer(4); i > 0; i--) copy[random.integer(copy.length)] = random.integer(256);
  return random.withProbability(1 / 4) ? copy.subarray(0, random.integer(copy.length + 1)) : copy;
}

function framed(message: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(message.length);
  return Buffer.concat([length, message]);
}

/** Everything that one connection sends: an initial message and some notifications, possibly corrupted. */
function anyStream(random: SeededRandom, id: bigint): Buffer {
  const addresses = [{ host: random.withProbability(1 / 2) ? 'zk1' : 'nowhere', port: random.integer(65_536) }];
  const parts = [encodeInitialMessage(serverId(id), addresses, random.withProbability(1 / 2))];
  for (let i = random.integer(6); i > 0; i--) parts.push(framed(anyNotification(random)));
  return random.withProbability(1 / 2) ? Buffer.concat(parts) : corrupt(Buffer.concat(parts), random);
}

/** Opens `calls` connections to random servers and sends random data on each. */
async function sendRandomStreams(
  zoo: SimulatedElection,
  calls: number,
  idOf: (random: SeededRandom) => bigint,
): Promise<void> {
  const random = zoo.simulation.random.fork('hostile');
  const { network } = zoo.simulation.machine('hostile').world;
  for (let call = 0; call < calls; call++) {
    const to = [...zoo.servers.values()][random.integer(zoo.servers.size)]?.name as string;
    const connection = network.connect({ host: to, port: ELECTION_PORT }, { data: () => {}, closed: () => {} });
    connection.write(anyStream(random, idOf(random)));
    if (random.withProbability(1 / 2)) connection.end();
    await zoo.simulation.runFor(random.integer(100));
  }
}

describe('random messages', () => {
  test('from unknown IDs have no effect, during or after an election', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = new SimulatedElection({ ...createElectionPlan(seed, { faults: 0 }), network: 'normal' });
      await sendRandomStreams(zoo, 60, (random) => {
        const id = anyLong(random);
        return id >= 1n && id <= 9n ? id + 100n : id;
      });
      await zoo.runUntilSettled(20_000);
      const { leader } = zoo;
      await sendRandomStreams(zoo, 30, () => 1000n);
      expect([zoo.isSettled(), zoo.leader]).toEqual([true, leader]);
    }
  });

  test('from spoofed member IDs disrupt the election only while they last', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const zoo = new SimulatedElection(
        { ...createElectionPlan(seed, { faults: 0 }), network: 'normal' },
        { isChecked: false },
      );
      await sendRandomStreams(zoo, 60, (random) => BigInt(1 + random.integer(zoo.servers.size)));
      await zoo.runUntilSettled(60_000);
    }
  });
});
