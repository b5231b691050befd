/**
 * The leader's packets, built from descriptions such as `DIFF 2.2`, `SNAP 1.3 with 1.1 1.2 1.3 2.1`, `PROPOSAL 2.1`,
 * `COMMIT 2.1` or `NEWLEADER`.
 */
import { Buffer } from 'node:buffer';
import { DataTree } from '#01-data-model/data-tree.js';
import { decodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import { at, EPOCH, txn } from './grade-servers.js';

const TYPES = Object.fromEntries(Object.entries(PacketType).map(([name, type]) => [name.toUpperCase(), type]));

export async function sendPacket(channel: QuorumChannel, description: string): Promise<void> {
  const [type = '', name = '', , ...inTree] = description.split(' ');
  const payload = ['PROPOSAL', 'INFORM'].includes(type) ? txn(name).bytes : null;
  const packetZxid = name === '' ? epochZxid(EPOCH) : at(name);
  channel.send(encodeRawPacket(TYPES[type] as number, packetZxid, payload));
  if (type === 'SNAP') await sendSnapshot(channel, treeOf(inTree));
}

const encodedPackets = new Map<string, Buffer>();

/** The bytes that `sendPacket` sends. */
export async function bytesOf(description: string): Promise<Buffer> {
  const known = encodedPackets.get(description);
  if (known !== undefined) return known;
  const chunks: Buffer[] = [];
  const send = (chunk: Uint8Array): void => void chunks.push(Buffer.from(chunk));
  const recorder: Pick<QuorumChannel, 'send' | 'sendStream'> = {
    send,
    sendStream: (write) => write(async (chunk) => send(chunk)),
  };
  await sendPacket(recorder as QuorumChannel, description);
  const bytes = Buffer.concat(chunks);
  encodedPackets.set(description, bytes);
  return bytes;
}

function treeOf(names: readonly string[]): TreeAndSessions {
  const data = { tree: DataTree.fresh({ extendedTypes: true, digest: true }), sessionTimeoutsMs: new Map() };
  for (const name of names) applyTransaction(data, decodeTransaction(txn(name).bytes));
  return data;
}
