/**
 * Streams a snapshot from a leader to a learner. The stream holds sessions, ACLs and znodes as a snapshot file does,
 * without the header and checksums, and ends with a signature that tells the learner that it is complete.
 *
 * The snapshot is fuzzy: the leader keeps committing while it sends. Parts of it may be newer than its zxid, and the
 * transactions that follow bring the rest up to date.
 */
import type { Buffer } from 'node:buffer';
import { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import type { NodeStoreOptions } from '#01-data-model/node-store.js';
import { type BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ACL, StatPersisted } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { type SessionId, sessionId, type Zxid } from '#06-network-protocol/ids.js';
import { fromSnapshotPath, TERMINATOR } from '#20-data-files/snapshot-format.js';
import { writeAclTable, writeNode, writeSessions } from '#20-data-files/snapshot-writer.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type TreeWriter, writeTree } from '#32-storage/snapshot-task.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';

/** Marks the end of a stream. */
export const SNAPSHOT_SIGNATURE = 'BenWasHere';

/** @throws {ChannelError} (as a rejection) */
export function sendSnapshot(channel: QuorumChannel, { tree, sessionTimeoutsMs }: SnapshotSource): Promise<void> {
  return channel.sendStream(async (send) => {
    const archive = new BinaryOutputArchive(0x1_0000);
    const writer: TreeWriter = {
      get pendingBytes() {
        return archive.position;
      },
      writeHeader(sessions, acls) {
        writeSessions(archive, sessions);
        writeAclTable(archive, acls);
      },
      writeNode: (path, data, aclId, stat) => writeNode(archive, path, data, aclId, stat),
    };
    const flush = async (): Promise<void> => {
      const sent = send(archive.bytes());
      archive.reset();
      await sent;
    };
    await writeTree(tree, sessionTimeoutsMs, writer, flush);
    archive.writeString(TERMINATOR);
    archive.writeString(SNAPSHOT_SIGNATURE);
    await flush();
  });
}

interface SnapshotSource {
  readonly tree: DataTree;
  readonly sessionTimeoutsMs: ReadonlyMap<SessionId, number>;
}

/**
 * @param snapshotZxid the zxid of the SNAP packet
 * @throws {ChannelError} (as a rejection) if the stream ends early or is not a valid tree
 */
export async function receiveSnapshot(
  channel: QuorumChannel,
  options: NodeStoreOptions,
  snapshotZxid: Zxid,
): Promise<TreeAndSessions> {
  const tree = new DataTree(options);
  const sessionTimeoutsMs = new Map<SessionId, number>();
  await readVector(channel, readSession, ([id, timeoutMs]) => sessionTimeoutsMs.set(id, timeoutMs));
  await readVector(channel, readAclEntry, ([id, acl]) => tree.acls.restore(Number(id), acl));
  await channel.readUntil(readNode, (node) => {
    if (node !== null) restoreNode(tree, node);
    return node === null;
  });
  const signature = await readOne(channel, (archive) => archive.readString());
  if (signature !== SNAPSHOT_SIGNATURE)
    throw new ChannelError(`sent a snapshot with the wrong signature: ${JSON.stringify(signature)}`);
  tree.createReservedNodes();
  tree.quotas.restore();
  tree.acls.purgeUnused();
  tree.lastProcessedZxid = snapshotZxid;
  return { tree, sessionTimeoutsMs };
}

async function readOne<T>(channel: QuorumChannel, read: (archive: BinaryInputArchive) => T): Promise<T> {
  const values: T[] = [];
  await channel.readUntil(read, (value) => values.push(value) > 0);
  return values[0] as T;
}

/** Reads a count, and then that many values. */
async function readVector<T>(
  channel: QuorumChannel,
  read: (archive: BinaryInputArchive) => T,
  onValue: (value: T) => void,
): Promise<void> {
  let remaining = await readOne(channel, (archive) => archive.readInt());
  if (remaining <= 0) return;
  await channel.readUntil(read, (value) => {
    onValue(value);
    return --remaining === 0;
  });
}

const readSession = (archive: BinaryInputArchive): [SessionId, number] => [
  sessionId(archive.readLong()),
  archive.readInt(),
];

const readAclEntry = (archive: BinaryInputArchive): [bigint, ACL[]] => [
  archive.readLong(),
  archive.readVector(ACL.read) ?? [],
];

interface ReceivedNode {
  readonly path: string;
  readonly data: Buffer | null;
  readonly aclId: number;
  readonly stat: StatPersisted;
}

function restoreNode(tree: DataTree, { path, data, aclId, stat }: ReceivedNode): void {
  try {
    tree.restoreNode(path, new DataNode(data, aclId, stat));
  } catch (error) {
    if (!(error instanceof KeeperException)) throw error;
    const problem = error.code === ErrorCode.NodeExists ? 'appears twice' : 'appears before its parent';
    throw new ChannelError(`sent an invalid snapshot: the znode ${JSON.stringify(path)} ${problem}`);
  }
}

/** @returns null after the last znode */
function readNode(archive: BinaryInputArchive): ReceivedNode | null {
  const path = archive.readString() ?? '';
  if (path === TERMINATOR) return null;
  const data = archive.readBuffer();
  const aclId = Number(archive.readLong());
  return { path: fromSnapshotPath(path), data, aclId, stat: StatPersisted.read(archive) };
}
