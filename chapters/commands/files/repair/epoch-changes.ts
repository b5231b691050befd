/**
 * Where a history goes on in a later epoch, no number tells whether something is missing in between. The digests do, to
 * whoever builds the tree, as far as the transactions touch it.
 */
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DigestCheck } from '#01-data-model/digest/digest-verifier.js';
import { ArchiveError } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type Transaction, TxnError } from '#06-network-protocol/txn.js';
import type { TouchedTree } from '#commands/files/repair/partial-tree.js';

export interface EpochChange {
  /** The last transaction before it, and the first one after it. */
  readonly last: Zxid;
  readonly next: Zxid;
}

export interface Verdict {
  /** The change after which the tree is no longer what it was; null when there is none. */
  readonly gap: EpochChange | null;
  /** Those before it of which the digests tell nothing. */
  readonly doubts: readonly EpochChange[];
}

/**
 * The first digest that can be compared after a change decides.
 * @param changes oldest first. Without any, nothing is read
 * @param load gives the data that the transactions follow
 */
export function judgeEpochChanges(
  changes: readonly EpochChange[],
  load: () => TouchedTree,
  transactions: Iterable<Transaction>,
): Verdict {
  let doubts = changes;
  if (doubts.length === 0) return { gap: null, doubts };
  try {
    for (const { zxid, isSame } of compareDigests(load(), transactions)) {
      const [change] = doubts;
      if (change === undefined) break;
      if (zxid < change.next) {
        if (isSame) continue;
        // A tree that is wrong already tells nothing of later changes.
        break;
      }
      if (!isSame) return { gap: change, doubts: [] };
      doubts = doubts.filter(({ next }) => next > zxid);
    }
  } catch (error) {
    // What is whole can be copied, also when this version can't make a tree of it.
    if (!(error instanceof TxnError || error instanceof ArchiveError)) throw error;
  }
  return { gap: null, doubts };
}

function* compareDigests(
  { tree, restDigest, digest: ofSnapshot }: TouchedTree,
  transactions: Iterable<Transaction>,
): Generator<{ readonly zxid: Zxid; readonly isSame: boolean }, void> {
  const digests = new DigestCheck(tree, ofSnapshot, () => {});
  for (const { header, body, digest } of transactions) {
    const { zxid } = header;
    const { compared, mismatches } = digests;
    applyTxn(tree, header, body);
    const ofTouched = digest && { ...digest, treeDigest: BigInt.asIntN(64, digest.treeDigest - restDigest) };
    digests.applied(zxid, ofTouched, 'the log');
    if (digests.compared > compared) yield { zxid, isSame: digests.mismatches === mismatches };
  }
}
