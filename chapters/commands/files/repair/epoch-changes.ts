/**
 * Where a history goes on in a later epoch, no number tells whether something is missing in between. The digests do, to
 * whoever builds the tree, as far as the transactions touch it.
 */
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DigestVerifier } from '#01-data-model/digest/digest-verifier.js';
import { ArchiveError } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type Transaction, TxnError } from '#06-network-protocol/txn.js';
import type { PartialTree } from '#commands/files/repair/partial-tree.js';

export interface EpochChange {
  /** The last transaction before it, and the first one after it. */
  readonly last: Zxid;
  readonly next: Zxid;
}

export interface EpochCheckResult {
  /** The change after which the tree is no longer what it was; null when there is none. */
  readonly gap: EpochChange | null;
  /** Those before it of which the digests tell nothing. */
  readonly unverified: readonly EpochChange[];
}

/**
 * The first digest that can be compared after a change decides.
 * @param changes oldest first. Without any, nothing is read
 * @param load gives the data that the transactions follow
 */
export function verifyEpochChanges(
  changes: readonly EpochChange[],
  load: () => PartialTree,
  transactions: Iterable<Transaction>,
): EpochCheckResult {
  let unverified = changes;
  if (unverified.length === 0) return { gap: null, unverified };
  try {
    for (const { zxid, isMatch } of compareDigests(load(), transactions)) {
      const [change] = unverified;
      if (change === undefined) break;
      if (zxid < change.next) {
        if (isMatch) continue;
        // A tree that is wrong already tells nothing of later changes.
        break;
      }
      if (!isMatch) return { gap: change, unverified: [] };
      unverified = unverified.filter(({ next }) => next > zxid);
    }
  } catch (error) {
    // What is whole can be copied, also when this version can't make a tree of it.
    if (!(error instanceof TxnError || error instanceof ArchiveError)) throw error;
  }
  return { gap: null, unverified };
}

function* compareDigests(
  { tree, omittedDigest, digest: snapshotDigest }: PartialTree,
  transactions: Iterable<Transaction>,
): Generator<{ readonly zxid: Zxid; readonly isMatch: boolean }, void> {
  const digests = new DigestVerifier(tree, snapshotDigest, () => {});
  for (const { header, body, digest } of transactions) {
    const { zxid } = header;
    const { compared, mismatches } = digests;
    applyTxn(tree, header, body);
    const partialDigest = digest && { ...digest, treeDigest: BigInt.asIntN(64, digest.treeDigest - omittedDigest) };
    digests.onTxnApplied(zxid, partialDigest, 'the log');
    if (digests.compared > compared) yield { zxid, isMatch: digests.mismatches === mismatches };
  }
}
