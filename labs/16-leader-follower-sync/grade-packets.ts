/**
 * The leader's packets, built from descriptions such as `DIFF 2.2`, `SNAP 1.3 with 1.1 1.2 1.3 2.1`, `PROPOSAL 2.1`,
 * `COMMIT 2.1` or `NEWLEADER`. A SNAP without `with` is not followed by its snapshot.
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
  const packetZxid = name === '' ? epochZxid(EPOCH) : at(name);
  channel.send(encodeRawPacket(TYPES[type] as number, packetZxid, payloadOf(type, name)));
  if (inTree.length > 0) await sendSnapshot(channel, treeOf(inTree));
}

function payloadOf(type: string, name: string): Buffer | null {
  const parts: Buffer[] = [];
  // A designated leader or a session.
  if (/ACTIVATE|REVALIDATE/.test(type)) parts.push(Buffer.alloc(8, 1));
  if (/^(PROPOSAL|INFORM)/.test(type)) parts.push(txn(name).bytes);
  return parts.length > 0 ? Buffer.concat(parts) : null;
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
