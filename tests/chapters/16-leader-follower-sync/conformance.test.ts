/** Conformance tests of a follower's side of synchronization. The test plays the leader, packet by packet. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { VotingPeer } from '#simulator/cluster/election/voting-peer.js';
import { encodeInt, encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { describeReleases, type ServerUnderTest } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import { dataFilesOf } from '#tests/processes/server-on-data-dir.node.js';

const EPOCH = 1n;
const DIFF = encodeRawPacket(PacketType.diff, zxid(0n));
const NEWLEADER = encodeRawPacket(PacketType.newLeader, epochZxid(EPOCH));
const UPTODATE = encodeRawPacket(PacketType.upToDate);

const proposal = (id: number): Uint8Array =>
  encodeRawPacket(PacketType.proposal, zxid(BigInt(id)), encodeTransaction(createNode(id, null, null)));
const commit = (id: number): Uint8Array => encodeRawPacket(PacketType.commit, zxid(BigInt(id)));

describeReleases('a follower', (server) => {
  test.runIf(server.has('3.9.3'))('logs committed proposals at NEWLEADER, and the others after UPTODATE', async () => {
    const follower = await startFollower(server);
    const channel = await follower.accept();
    expect(await exchange(channel, DIFF, proposal(1), commit(1), proposal(2), NEWLEADER)).toBe(epochZxid(EPOCH));
    expect(follower.loggedZxids()).toEqual([1n]);
    expect(readFileSync(follower.epochFile, 'utf8')).toBe(String(EPOCH));

    expect(await exchange(channel, UPTODATE)).toBe(epochZxid(EPOCH));
    expect(await exchange(channel)).toBe(2n);
    expect(follower.loggedZxids()).toEqual([1n, 2n]);
    proves('LS-4');

    const afterGap = await exchange(channel, proposal(4));
    expect(afterGap).toBe(server.name === 'apache' ? 4n : 'closed');
    proves('ZB-14');
  });

  test('that cannot write its epoch sends no ACK, and since 3.9.2 has already logged the history', async () => {
    const follower = await startFollower(server);
    const channel = await follower.accept();
    // Unlike a missing permission, this also stops root.
    rmSync(follower.epochFile, { force: true });
    mkdirSync(join(follower.epochFile, 'obstacle'), { recursive: true });
    expect(await exchange(channel, DIFF, proposal(1), commit(1), NEWLEADER)).toBe('closed');
    expect(follower.loggedZxids()).toEqual(server.has('3.8.5/3.9.2') ? [1n] : []);
    proves('LS-3', 'DV-06');
  });

  test('checks the order of the packets before UPTODATE', async () => {
    const follower = await startFollower(server);
    const accepts = async (...packets: readonly Uint8Array[]): Promise<boolean> => {
      const channel = await follower.accept();
      const reply = await exchange(channel, DIFF, ...packets, NEWLEADER);
      channel.close();
      return reply !== 'closed';
    };
    expect(await accepts(proposal(1), proposal(3)), 'a gap').toBe(!server.has('3.9.4'));
    proves('DV-07');
    if (!server.has('3.9.4')) return;
    expect(await accepts(commit(1)), 'a COMMIT without a proposal').toBe(false);
    expect(await accepts(proposal(1), proposal(1)), 'a repeated zxid').toBe(server.name === 'zoowalk');
    expect(await accepts(proposal(5)), 'a gap before the first proposal').toBe(server.name === 'apache');
    proves('LS-8');
  });
});

interface Follower {
  readonly epochFile: string;
  /** Waits for its next connection to the leader, and completes discovery. */
  accept(): Promise<QuorumChannel>;
  loggedZxids(): bigint[];
}

/** Starts server 1 after servers 2 and 3, which only vote, have elected server 3. */
async function startFollower({ name, release }: ServerUnderTest): Promise<Follower> {
  const zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...GENEROUS_LIMITS, preAllocSize: '64' });
  const world = realWorld({ log: SILENT_LOG });
  const log = { zxid: zxid(0n), epoch: EPOCH };
  const voters = [2n, 3n].map((id) => new VotingPeer(world, { id: serverId(id), verifier: zoo.verifier, log }));
  const channels: QuorumChannel[] = [];
  const { host, quorumPort: port } = zoo.member(3);
  const listener = await world.network.listen({ host, port }, (connection) => {
    const channel = new QuorumChannel(world.clock);
    channel.attach(connection);
    channels.push(channel);
  });
  onTestFinished(async () => {
    for (const voter of voters) voter.stop();
    await zoo[Symbol.asyncDispose]();
    await listener.close();
  });
  for (const voter of voters) await voter.start();
  await eventually('server 3 is elected', () => voters.every(({ currentVote }) => currentVote?.leader === 3n));
  const { dataDir, logText } = await (name === 'apache' ? zoo.startApache(1, { release }) : zoo.startZoowalk(1));

  return {
    epochFile: join(dataDir, 'version-2', 'currentEpoch'),
    async accept() {
      await eventually('server 1 connects', () => channels.length > 0, logText);
      const channel = channels.shift() as QuorumChannel;
      expect((await channel.readPacket()).type).toBe(PacketType.followerInfo);
      channel.send(encodeRawPacket(PacketType.leaderInfo, epochZxid(EPOCH), encodeInt(0x1_0000)));
      expect((await channel.readPacket()).type).toBe(PacketType.ackEpoch);
      return channel;
    },
    loggedZxids: () =>
      dataFilesOf(dataDir, (file) => file.startsWith('log.'))
        .flatMap((path) => [...readTxnLog(bufferSource(path, readFileSync(path)))])
        .map(({ transaction }) => transaction.header.zxid),
  };
}

/** Sends the packets. @returns the zxid of the next ACK */
async function exchange(channel: QuorumChannel, ...packets: readonly Uint8Array[]): Promise<bigint | 'closed'> {
  for (const packet of packets) channel.send(packet);
  try {
    const reply = await channel.readPacket();
    expect(reply.type).toBe(PacketType.ack);
    return reply.zxid;
  } catch (error) {
    if (error instanceof ChannelError) return 'closed';
    throw error;
  }
}
