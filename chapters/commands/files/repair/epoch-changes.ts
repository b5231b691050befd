/**
 * Checks epoch changes for lost transactions. Zxids cannot reveal a gap between two epochs, but the logged tree digests
 * can. Checking them requires only the part of the tree that the transactions touch.
 */
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DigestVerifier } from '#01-data-model/digest/digest-verifier.js';
import { ArchiveError } from '#04-serialization/binary-archive.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type Transaction, TxnError } from '#06-network-protocol/transactions/txn.js';
import type { PartialTree } from '#commands/files/repair/partial-tree.js';

export interface EpochChange {
  /** The zxids of the last transaction before the change and the first one after it. */
  readonly last: Zxid;
  readonly next: Zxid;
}

export interface EpochCheckResult {
  /** The epoch change after which the digests stop matching, or null if there is none. */
  readonly gap: EpochChange | null;
  /** Epoch changes that no digest confirms or refutes. */
  readonly unverified: readonly EpochChange[];
}

/**
 * Verifies each epoch change with the first comparable digest after it.
 * @param changes oldest first; if empty, nothing is read
 * @param load returns the state that `transactions` apply to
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
        // A tree that has already diverged cannot verify later epoch changes.
        break;
      }
      if (!isMatch) return { gap: change, unverified: [] };
      unverified = unverified.filter(({ next }) => next > zxid);
    }
  } catch (error) {
    // Valid entries can still be copied even if this version cannot apply them.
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
