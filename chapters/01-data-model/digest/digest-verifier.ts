/**
 * Compares the digest that accompanies each transaction with the digest of the local tree. A mismatch means that this
 * tree has diverged from that of the server that prepared the transaction, because of a bug or a hardware fault. The
 * first mismatch is logged and all are counted, but the server keeps running: stopping would not repair the data.
 *
 * Right after a fuzzy snapshot is loaded, the tree may be ahead of the transactions being replayed. The snapshot
 * records the last transaction applied before it finished, and Apache's server may have been applying the next one on
 * another thread at that moment. Comparison therefore starts after that next transaction, or at the end of the replay
 * if there is none.
 *
 * @apache server.DataTree#compareDigest, server.DataTree#compareSnapshotDigests
 */

import type { DataTree } from '#01-data-model/data-tree.js';
import { explainByPathCharset, pathCharsetCaveat } from '#01-data-model/digest/path-charset.js';
import { DIGEST_VERSION, type ZxidDigest } from '#01-data-model/digest/tree-digest.js';
import type { TxnDigest } from '#05-jute/records/txn.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';

/** The phrases that identify two warnings. Lab 32's checks look for them in what a student's `recover` logs. */
export const MISMATCH_PHRASE = 'digest mismatch at';
export const INCOMPLETE_SNAPSHOT_PHRASE = 'the snapshot was completed at';

export class DigestVerifier {
  /** The number of digests compared so far. */
  compared = 0;
  mismatches = 0;
  private readonly tree: DataTree;
  private readonly warn: (message: string) => void;
  /** The digest recorded in the snapshot. Null once the replay has passed the fuzzy range. */
  private snapshotDigest: ZxidDigest | null;
  /** True until the transaction named by the snapshot's digest has been applied. */
  private isSnapshotTxnMissing: boolean;
  /** Set once the digests turn out to encode paths in another charset. */
  private isIncomparable = false;

  /**
   * @param loaded the digest stored in the snapshot that the tree was loaded from, or null if there is none
   * @param warn called for the first mismatch, and when missing transactions prevent a comparison
   */
  constructor(tree: DataTree, loaded: ZxidDigest | null, warn: (message: string) => void) {
    this.tree = tree;
    this.warn = warn;
    // A digest older than the snapshot's zxid does not describe this tree. That happens because a new leader starts its
    // epoch without a transaction.
    const isUsable = tree.digest !== null && loaded !== null && loaded.zxid >= tree.lastProcessedZxid;
    this.snapshotDigest = isUsable && loaded.zxid !== 0n ? loaded : null;
    this.isSnapshotTxnMissing = this.snapshotDigest !== null && this.snapshotDigest.zxid !== tree.lastProcessedZxid;
  }

  /**
   * Call this after applying each transaction.
   * @param source where the transaction came from, for the warning
   */
  onTxnApplied(zxid: Zxid, digest: TxnDigest | null, source: string): void {
    if (this.tree.digest === null) return;
    if (this.snapshotDigest !== null) {
      if (zxid === this.snapshotDigest.zxid) this.isSnapshotTxnMissing = false;
      if (zxid <= this.snapshotDigest.zxid) return;
      if (this.isSnapshotTxnMissing) {
        this.warn(
          `${source}: transaction 0x${hex(this.snapshotDigest.zxid)}, which the snapshot's digest refers to, is missing`,
        );
      }
      this.endFuzzyRange();
    }
    if (digest !== null) this.compare(zxid, digest.version, digest.treeDigest, source);
  }

  /** Call this at the end of the replay. */
  finish(): void {
    const { snapshotDigest } = this;
    if (snapshotDigest === null) return;
    this.endFuzzyRange();
    if (!this.isSnapshotTxnMissing) {
      this.compare(snapshotDigest.zxid, snapshotDigest.version, snapshotDigest.digest, 'the snapshot');
      return;
    }
    this.warn(
      `${INCOMPLETE_SNAPSHOT_PHRASE} zxid 0x${hex(snapshotDigest.zxid)}, but the log ends at ` +
        `0x${hex(this.tree.lastProcessedZxid)}: transactions are missing, and may be partially applied to the tree`,
    );
  }

  /** Discards the digest history, which is invalid because the tree was ahead of the replay. */
  private endFuzzyRange(): void {
    this.snapshotDigest = null;
    if (this.tree.digest !== null) this.tree.digest.history.length = 0;
  }

  private compare(zxid: Zxid, version: number, expected: bigint, source: string): void {
    if (version !== DIGEST_VERSION || this.tree.digest === null || this.isIncomparable) return;
    this.compared++;
    const actual = this.tree.digest.value;
    if (actual === expected) return;
    const explanation = this.mismatches === 0 ? explainByPathCharset(this.tree, expected) : null;
    if (explanation !== null) {
      this.isIncomparable = true;
      this.warn(`${source}: not comparing digests after zxid 0x${hex(zxid)}: ${explanation}`);
      return;
    }
    this.mismatches++;
    if (this.mismatches > 1) return;
    this.tree.digest.firstMismatchZxid = zxid;
    this.warn(
      `${source}: ${MISMATCH_PHRASE} zxid 0x${hex(zxid)}: the tree has 0x${hex(actual)}, expected 0x${hex(expected)}. ` +
        "This server's data has diverged from that of the server that wrote the transaction. Compare it with the rest " +
        'of the ensemble. To resync it from the leader, stop it and move its version-2 directories away.' +
        pathCharsetCaveat(this.tree),
    );
  }
}
