/** The part of lab 32's differential test that feeds a random log to `LogReplay.add`. */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { formatData, fuzzyData, txn, zxidOf } from './grade-files.js';

export type RecoveryModule = typeof import('#32-storage/recovery.js');

export const REPLAY_SITUATIONS = {
  fuzzy: 'a transaction whose effects the snapshot already contains',
  repeated: 'a transaction that is logged twice',
  newEpoch: 'a replay that continues in a later epoch',
  gapInNewEpoch: 'a later epoch whose first transaction is missing',
  beyondUpTo: 'a transaction after upTo',
  noSnapshot: 'a log without a snapshot that starts after zxid 1',
} as const;

/** With the last of these, a zxid no longer fits in a JavaScript number. */
export const EPOCHS = [0, 0, 1, 0x40_0000];

export interface History {
  /** The epoch of the snapshot, of the start of the log, and of `upTo`. */
  readonly epoch: number;
  /** The counter of the snapshot's zxid, and how many later transactions the snapshot also contains. */
  readonly last: number;
  readonly ahead: number;
  readonly hasSnapshot: boolean;
  readonly upTo: number | null;
  /** The log's first counter, and its number of transactions. */
  readonly first: number;
  readonly count: number;
  /** The number of transactions missing in the middle of the log. If negative, that many are repeated. */
  readonly missing: number;
  /** How many epochs later the second half of the log is. */
  readonly laterEpochs: number;
}

export function randomHistory(random: SeededRandom): History {
  const last = random.integer(8);
  return {
    epoch: oneOf(random, EPOCHS),
    last,
    ahead: random.integer(4),
    hasSnapshot: random.integer(4) > 0,
    upTo: random.integer(3) === 0 ? oneOf(random, [0, random.integer(11), random.integer(17)]) : null,
    first: Math.max(1, last + 2 - random.integer(5)),
    count: 1 + random.integer(8),
    missing: oneOf(random, [0, 0, 0, 1, 2, -1, -2]),
    laterEpochs: oneOf(random, [0, 0, 0, 1, 2]),
  };
}

function loggedZxids({ epoch, first, count, missing, laterEpochs }: History): Zxid[] {
  const middle = Math.floor(count / 2);
  return Array.from({ length: count }, (_, index) => {
    if (index < middle) return zxidOf(epoch, first + index);
    if (laterEpochs > 0) return zxidOf(epoch + laterEpochs, 1 + Math.max(0, missing) + index - middle);
    return zxidOf(epoch, Math.max(1, first + index + missing));
  });
}

export function replayHistory(module: RecoveryModule, attempt: Attempt, history: History): unknown {
  const { epoch, last, ahead, hasSnapshot } = history;
  const data = hasSnapshot ? fuzzyData(last, ahead) : fuzzyData(0, 0);
  if (hasSnapshot) data.tree.lastProcessedZxid = zxidOf(epoch, last);
  const upTo = history.upTo === null ? undefined : zxidOf(epoch, history.upTo);
  const origin = `a snapshot at zxid 0x${hex(data.tree.lastProcessedZxid)} that includes ${ahead} later transactions`;
  attempt.record(
    `the data is ${hasSnapshot ? origin : 'a fresh tree'}${upTo === undefined ? '' : `; upTo is 0x${hex(upTo)}`}`,
  );
  const reported: string[] = [];
  const replay = new module.LogReplay(
    data,
    hasSnapshot,
    {
      onTxnApplied(id, digest, path) {
        attempt.equal([digest?.treeDigest, path], [id, 'log.1'], 'the digest and path passed to onTxnApplied');
        attempt.assert(
          data.tree.lastProcessedZxid >= id,
          'onTxnApplied is called after the transaction is applied',
          'a call before',
        );
        if (hasSnapshot && id <= zxidOf(epoch, last + ahead)) reach(REPLAY_SITUATIONS.fuzzy);
        if (reported.includes(hex(id))) reach(REPLAY_SITUATIONS.repeated);
        if (id > zxidOf(epoch + 1, 0)) reach(REPLAY_SITUATIONS.newEpoch);
        if (!hasSnapshot && reported.length === 0 && id > 1n) reach(REPLAY_SITUATIONS.noSnapshot);
        reported.push(hex(id));
      },
    },
    upTo,
  );
  const replayed = (): Record<string, unknown> => ({
    data: formatData(data),
    'transactions replayed': replay.count,
    'zxids reported to digests': reported,
  });
  for (const id of loggedZxids(history)) {
    const transaction = { ...txn(id), digest: { version: 2, treeDigest: id } };
    attempt.record(`replay.add(0x${hex(id)}: ${transaction.body.type}, 'log.1')`);
    if (upTo !== undefined && id > upTo) reach(REPLAY_SITUATIONS.beyondUpTo);
    try {
      replay.add(transaction, 'log.1');
    } catch (error) {
      if (!(error instanceof RecoveryError)) throw error;
      if (id > zxidOf(epoch + 1, 0)) reach(REPLAY_SITUATIONS.gapInNewEpoch);
      // Recovery ends here, so nothing reads `lastTimeMs` or `lastSessions`.
      return { error: error.message, ...replayed() };
    }
  }
  return { ...replayed(), lastTimeMs: replay.lastTimeMs, lastSessions: [...replay.lastSessions].map(String).sort() };
}
