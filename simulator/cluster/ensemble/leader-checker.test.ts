import { expect, onTestFinished, test, vi } from 'vitest';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { epochOf } from '#29-zab/epochs.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { TxnHistory } from '#32-storage/txn-log/txn-history.js';
import { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';

/** The isolated leader needs a DIFF when it returns, and by then the others have committed writes in a new epoch. */
const SCRIPT: readonly EnsembleFault[] = [{ kind: 'isolate the leader', atMs: 1500, forMs: 5000 }];

test.each<[string, (txns: LoggedTxn[]) => LoggedTxn[], string | undefined]>([
  ['nothing', (txns) => txns, undefined],
  ['its last transaction', (txns) => txns.slice(0, -1), 'a-diff-ends-at-the-last-commit'],
  ['a transaction within an epoch', (txns) => txns.toSpliced(-2, 1), 'a-diff-ends-at-the-last-commit'],
  [
    'the end of an epoch',
    (txns) => {
      const start = txns.findIndex(({ zxid }) => epochOf(zxid) === 2n);
      return [{ ...txns[0], zxid: (txns[start - 1] as LoggedTxn).zxid - 1n } as LoggedTxn, ...txns.slice(start)];
    },
    'a-diff-ends-at-the-last-commit',
  ],
])('the checker of a DIFF that omits %s', async (_, omit, invariant) => {
  const { from } = TxnHistory.prototype;
  let longDiffCount = 0;
  const planted = vi.spyOn(TxnHistory.prototype, 'from').mockImplementation(function (this: TxnHistory, first) {
    const txns = from.call(this, first);
    if (!txns || txns.filter(({ zxid }) => epochOf(zxid) === 2n).length < 3) return txns;
    longDiffCount++;
    return omit(txns);
  });
  onTestFinished(() => planted.mockRestore());
  const plan = createEnsemblePlan(1, { participants: 3, observers: 0, clients: 2, script: SCRIPT });
  const run = new EnsembleFaultRun({ ...plan, network: 'ideal', disks: 'fast', durationMs: 7000 }, createServerRoles);
  await run.run();
  expect(longDiffCount).toBeGreaterThan(0);
  expect(run.violation?.invariant).toBe(invariant);
});
