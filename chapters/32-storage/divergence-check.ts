/**
 * Detects that a learner's tree differs from its leader's. Each transaction carries the digest that the leader's tree has
 * after it, and the learner compares that with its own. A mismatch is logged and counted, and the server keeps serving: it
 * cannot know which of the two trees the operator wants to keep.
 *
 * @apache server.DataTree#compareDigest, server.DataTree#reportDigestMismatch
 */

import type { Clock, Log } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { explainByPathCharset, pathCharsetCaveat } from '#01-data-model/digest/path-charset.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';

/** Limits how often a difference is examined and logged, because every transaction is a mismatch once the trees differ. */
const LOG_INTERVAL_MS = 60_000;

export class DivergenceCheck {
  mismatches = 0;
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly log: Log;
  private nextLogMs: number = Number.NEGATIVE_INFINITY;
  /** Whether the last difference that was examined came from the leader's charset. */
  private isFalseAlarm = false;

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: Log) {
    this.clock = clock;
    this.log = log;
  }

  /** Call immediately after applying the transaction to the tree. */
  onApplied(tree: DataTree, { header, digest: expected }: Transaction): void {
    const { digest: actual } = tree;
    if (actual === null || expected?.version !== DIGEST_VERSION || header.zxid <= actual.fuzzyUntilZxid) return;
    if (actual.value !== expected.treeDigest) this.onMismatch(tree, header.zxid, expected.treeDigest, actual.value);
  }

  private onMismatch(tree: DataTree, zxid: Zxid, expected: bigint, actual: bigint): void {
    const nowMs = this.clock.monotonicMs();
    const isReportDue = nowMs >= this.nextLogMs;
    if (isReportDue) {
      this.nextLogMs = nowMs + LOG_INTERVAL_MS;
      const explanation = explainByPathCharset(tree, expected);
      if (explanation !== null && !this.isFalseAlarm)
        this.log.warn(`comparing digests with the leader only once a minute: ${explanation}`);
      this.isFalseAlarm = explanation !== null;
    }
    if (this.isFalseAlarm) return;
    this.mismatches++;
    if (!isReportDue) return;
    this.log.error(
      `digest mismatch at zxid 0x${hex(zxid)}: the leader's tree has digest 0x${hex(expected)}, this server's ` +
        `has 0x${hex(actual)} (mismatches so far: ${this.mismatches}). The replicas have diverged, and clients see different ` +
        "data on each. Back up both and decide which is correct. To adopt the leader's data, stop this server, move its " +
        'version-2 directories aside and restart it.' +
        pathCharsetCaveat(tree),
    );
  }
}
