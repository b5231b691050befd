/**
 * The encoded stats of recently read nodes. A node stores its stat in a compact form, and converting it for a reply
 * takes about a fifth of a pipelined read. Most clients read the same few nodes again and again.
 *
 * An entry is valid only until the tree applies its next transaction, so nothing ever has to invalidate one.
 *
 * @apache server.ResponseCache
 */
import type { Buffer } from 'node:buffer';
import type { DataNode } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { pathHash } from '#01-data-model/znode/node-path.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { Stat } from '#05-jute/records/data.js';
import type { Zxid } from '#06-network-protocol/ids.js';

/** Must be a power of two. */
const ENTRY_COUNT = 1024;
/** Clients choose the paths, so the memory that the keys retain must be bounded. */
const MAX_PATH_LENGTH = 1024;
const STAT_BYTES = 68;

interface Entry {
  /** Not the node itself, which would keep the data of a deleted node in memory. */
  readonly path: string;
  /** The tree's last zxid when the stat was encoded. */
  readonly zxid: Zxid;
  readonly archive: BinaryOutputArchive;
  /** A view of the archive. It stays valid, because all stats have the same length. */
  readonly bytes: Buffer;
}

export class StatCache {
  private readonly tree: DataTree;
  private readonly entries = new Array<Entry | null>(ENTRY_COUNT).fill(null);

  constructor(tree: DataTree) {
    this.tree = tree;
  }

  /** Writes the same bytes as `Stat.write(reply, tree.stat(node))`. */
  write(reply: BinaryOutputArchive, node: DataNode): void {
    if (node.path.length > MAX_PATH_LENGTH) Stat.write(reply, this.tree.stat(node));
    else reply.writeRaw(this.entryFor(node).bytes);
  }

  private entryFor(node: DataNode): Entry {
    const { path } = node;
    const { lastProcessedZxid: zxid } = this.tree;
    const index = pathHash(path) & (ENTRY_COUNT - 1);
    const entry = this.entries[index];
    if (entry?.path === path && entry.zxid === zxid) return entry;
    const archive = entry?.archive ?? new BinaryOutputArchive(STAT_BYTES);
    archive.reset();
    Stat.write(archive, this.tree.stat(node));
    const updated = { path, zxid, archive, bytes: entry?.bytes ?? archive.bytes() };
    this.entries[index] = updated;
    return updated;
  }
}
