/**
 * Compares the digests that come with transactions with that of the tree they are applied to. A difference means that
 * this tree is not what the server had that decided the transaction: a fault of a program or of a machine. It is said
 * once and counted, and stops nothing: the data are no better for a server that does not serve.
 *
 * Right after a snapshot was loaded the tree may be ahead of the transactions that are replayed on it. The snapshot names
 * the last one before it was finished. Apache's server may have been at work on the next one at that moment, in another
 * thread. So the tree is exact after that next one; or at once, when there is none.
 *
 * @apache server.DataTree#compareDigest, server.DataTree#compareSnapshotDigests
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import type { TxnDigest } from '#05-jute/records/txn.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';

export class DigestVerifier {
  /** How many digests were compared, and how many of them were others. */
  compared = 0;
  mismatches = 0;
  private readonly tree: DataTree;
  private readonly warn: (message: string) => void;
  /** What the snapshot says of itself, until the tree is exact. */
  private snapshotDigest: ZxidDigest | null;
  /** The transaction that it names has not come yet. */
  private isSnapshotTxnMissing: boolean;

  /**
   * @param loaded the digest in the snapshot that the tree was loaded from; null when there was none
   * @param warn is told of the first difference, and of digests that can't be compared
   */
  constructor(tree: DataTree, loaded: ZxidDigest | null, warn: (message: string) => void) {
    this.tree = tree;
    this.warn = warn;
    // One from before the snapshot's own zxid is not of this tree: a new leader begins its epoch without a transaction.
    const isUsable = tree.digest !== null && loaded !== null && loaded.zxid >= tree.lastProcessedZxid;
    this.snapshotDigest = isUsable && loaded.zxid !== 0n ? loaded : null;
    this.isSnapshotTxnMissing = this.snapshotDigest !== null && this.snapshotDigest.zxid !== tree.lastProcessedZxid;
  }

  /**
   * A transaction was applied.
   * @param source what it was read from, for the message
   */
  onTxnApplied(zxid: Zxid, digest: TxnDigest | null, source: string): void {
    if (this.tree.digest === null) return;
    if (this.snapshotDigest !== null) {
      if (zxid === this.snapshotDigest.zxid) this.isSnapshotTxnMissing = false;
      if (zxid <= this.snapshotDigest.zxid) return;
      if (this.isSnapshotTxnMissing) {
        this.warn(`${source}: the transaction 0x${hex(this.snapshotDigest.zxid)} that the snapshot names is missing`);
      }
      this.endFuzzyRange();
    }
    if (digest !== null) this.compare(zxid, digest.version, digest.treeDigest, source);
  }

  /** There are no more transactions to replay. */
  finish(): void {
    const { snapshotDigest } = this;
    if (snapshotDigest === null) return;
    this.endFuzzyRange();
    if (!this.isSnapshotTxnMissing) {
      this.compare(snapshotDigest.zxid, snapshotDigest.version, snapshotDigest.digest, 'the snapshot');
      return;
    }
    this.warn(
      `the snapshot was finished after 0x${hex(snapshotDigest.zxid)}, but the transactions end at ` +
        `0x${hex(this.tree.lastProcessedZxid)}: some are missing, and the tree may hold half of what they did`,
    );
  }

  /** What was noted before is not: the tree was ahead. */
  private endFuzzyRange(): void {
    this.snapshotDigest = null;
    if (this.tree.digest !== null) this.tree.digest.history.length = 0;
  }

  private compare(zxid: Zxid, version: number, expected: bigint, source: string): void {
    if (version !== DIGEST_VERSION || this.tree.digest === null) return;
    this.compared++;
    const actual = this.tree.digest.value;
    if (actual === expected) return;
    this.mismatches++;
    if (this.mismatches > 1) return;
    this.warn(
      `${source}: after the transaction 0x${hex(zxid)} the tree has the digest 0x${hex(actual)}, but it should have ` +
        `0x${hex(expected)}. This server's data are not what the server had that wrote them. Compare it with the others ` +
        'of its ensemble; it gets its data from the leader when its version-2 folders are moved away.',
    );
  }
}
