import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { DataTree } from '#01-data-model/data-tree.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { receiveSnapshot, sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ChannelPair, createChannelPair } from '#tests/fixtures/channel-pair.js';
import { describeTree } from '#tests/fixtures/model-tree.js';
import { createNode } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const OPTIONS = { extendedTypes: true, digest: true };

/** Builds a tree with nodes 1 to `count`, and two sessions. */
function buildState(count: number, dataBytes: number): TreeAndSessions {
  const sessionTimeoutsMs = new Map([
    [sessionId(0x1_0000_0000_0001n), 4000],
    [sessionId(-5n), 30_000],
  ]);
  const data = { tree: DataTree.fresh(OPTIONS), sessionTimeoutsMs };
  for (let id = 1; id <= count; id++) create(data, id, dataBytes);
  return data;
}

const create = (data: TreeAndSessions, id: number, dataBytes = 5): void =>
  void applyTransaction(data, createNode(id, Buffer.alloc(dataBytes, id), null));

function receive({ simulation, learner }: ChannelPair, last: DataTree['lastProcessedZxid']): Promise<TreeAndSessions> {
  learner.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
  learner.setReadTimeoutMs(5000);
  return simulation.settle(receiveSnapshot(learner, OPTIONS, last));
}

describe('a snapshot stream', () => {
  test('delivers the tree, sessions and ACLs while the leader keeps applying writes', async () => {
    const pair = await createChannelPair();
    const data = buildState(400, 3000);
    const last = data.tree.lastProcessedZxid;
    const sent = sendSnapshot(pair.leader, data);
    for (let id = 401; id <= 420; id++) create(data, id);
    const received = await receive(pair, last);
    await sent;
    expect(received.sessionTimeoutsMs).toEqual(data.sessionTimeoutsMs);
    // The snapshot is fuzzy, so it may already contain the transactions that follow it.
    for (let id = 401; id <= 420; id++) create(received, id);
    expect(describeTree(received.tree)).toEqual(describeTree(data.tree));
    proves('SY-11');
  });

  test('that is corrupt yields an error or some tree, and never hangs', async () => {
    const random = new SeededRandom(1);
    const original = await encodeStream(buildState(6, 20));
    const outcomes = new Set<string>();
    for (let seed = 1; seed <= 400; seed++) {
      const pair = await createChannelPair(seed);
      pair.leader.send(corrupted(original, random));
      const outcome = receive(pair, DataTree.fresh(OPTIONS).lastProcessedZxid).then(
        () => 'a tree',
        (error: unknown) => {
          expect(error).toBeInstanceOf(ChannelError);
          return (error as Error).message.replace(/".*"|-?\d+/g, '…');
        },
      );
      outcomes.add(await outcome);
    }
    expect([...outcomes].sort()).toEqual([
      'a tree',
      'sent a malformed packet: Unreasonable length = …',
      'sent a snapshot with the wrong signature: …',
      'sent an invalid snapshot: the znode … appears before its parent',
      'sent an invalid snapshot: the znode … appears twice',
      'timed out: nothing received for … ms',
    ]);
  });
});

/** Returns the bytes of the snapshot stream. */
async function encodeStream(data: TreeAndSessions): Promise<Buffer> {
  const { simulation, leader } = await createChannelPair();
  const sent: Buffer[] = [];
  simulation.onEvent((event) => {
    if (event.kind === 'send' && event.from === 'leader') sent.push(Buffer.from(event.bytes));
  });
  await simulation.settle(sendSnapshot(leader, data));
  await simulation.runUntilIdle();
  return Buffer.concat(sent);
}

/** Overwrites a few bytes or removes a range. */
function corrupted(original: Buffer, random: SeededRandom): Buffer {
  const bytes = Buffer.from(original);
  const at = random.integer(bytes.length);
  if (random.integer(4) === 0) return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + random.integer(50))]);
  for (let i = random.integer(3); i >= 0; i--) bytes[random.integer(bytes.length)] = random.integer(256);
  return bytes;
}
