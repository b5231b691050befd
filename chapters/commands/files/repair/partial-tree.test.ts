/**
 * Tests that a partial tree plus the digest of the omitted nodes reproduces the digests that Apache's server logged.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { readPartialTree } from '#commands/files/repair/partial-tree.js';
import { applyAll, DataDirFixture } from '#tests/fixtures/data-dir-fixture.js';

const log = bufferSource('log.1', readFileSync(new URL('../../../20-data-files/golden/log.1', import.meta.url)));
const LOGGED = [...readTxnLog(log)].map(({ transaction }) => transaction);

/** A server omits the list of ephemeral nodes from closeSession if it would be too long. */
const withoutEphemerals = (transaction: Transaction): Transaction =>
  transaction.body.type === OpCode.closeSession
    ? { ...transaction, body: { type: OpCode.closeSession, record: null } }
    : transaction;

test.each([
  ['with', LOGGED],
  ['without', LOGGED.map(withoutEphemerals)],
])('digests match from any snapshot, %s the ephemeral paths in closeSession', async (_, all) => {
  let omittedNodes = 0;
  for (let appliedCount = 0; appliedCount < all.length; appliedCount++) {
    const fullTree = applyAll(DataTree.fresh({ extendedTypes: true }), all.slice(0, appliedCount));
    const stored = new DataDirFixture();
    const bytes = stored.disk.readFile(await stored.writeSnapshot(fullTree));
    for (const later of [all.slice(appliedCount, appliedCount + 1), all.slice(appliedCount)]) {
      const open = <T>(use: (source: typeof log) => T): T => use(bufferSource('snapshot', bytes));
      const { tree, omittedDigest } = readPartialTree(open, fullTree.lastProcessedZxid, later);
      omittedNodes += fullTree.nodeCount - tree.nodeCount;
      for (const { header, body, digest } of later) {
        applyTxn(tree, header, body);
        // A failed request has no digest.
        if (digest)
          expect((tree.digest?.value ?? 0n) + omittedDigest, `${appliedCount}, ${header.zxid}`).toBe(digest.treeDigest);
      }
    }
  }
  expect(omittedNodes).toBeGreaterThan(all.length);
});
