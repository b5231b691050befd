/**
 * Builds the SetWatches requests that restore a client's watches on a new connection. The server immediately fires the
 * watches on nodes that changed after `relativeZxid`. The paths are split into batches to stay within the frame size
 * limit.
 *
 * @apache ClientCnxn.SendThread#primeConnection
 */

import { type BinaryOutputArchive, juteStringByteLength } from '#04-serialization/binary-archive.js';
import { type ReplyHeader, SetWatches, SetWatches2 } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type ClientWatchRegistry, type WatchKind, watchKinds } from '#10-client-cnxn/watches/client-watch-registry.js';

/** One eighth of the server's default frame limit. A batch is larger only if a single path is. */
const MAX_BATCH_BYTES = 128 * 1024;

/** The length prefix of a string, and a generous estimate of a request's fixed fields. */
const STRING_OVERHEAD_BYTES = 4;
const BATCH_OVERHEAD_BYTES = 64;

export interface SetWatchesBatch {
  /** SetWatches2 is used only for a batch with persistent watches, because older servers do not support it. */
  readonly type: typeof OpCode.setWatches | typeof OpCode.setWatches2;
  writeBody(archive: BinaryOutputArchive): void;
}

export function* setWatchesBatches(watches: ClientWatchRegistry, relativeZxid: Zxid): Iterable<SetWatchesBatch> {
  let batch = emptyBatch();
  let sizeBytes = BATCH_OVERHEAD_BYTES;
  // The widest kind comes last, because a server before 3.9 keeps only the last mode of each path.
  for (const kind of watchKinds) {
    for (const path of watches.paths(kind)) {
      const pathBytes = juteStringByteLength(path) + STRING_OVERHEAD_BYTES;
      if (sizeBytes > BATCH_OVERHEAD_BYTES && sizeBytes + pathBytes > MAX_BATCH_BYTES) {
        yield toRequest(batch, relativeZxid);
        batch = emptyBatch();
        sizeBytes = BATCH_OVERHEAD_BYTES;
      }
      batch[kind].push(path);
      sizeBytes += pathBytes;
    }
  }
  if (sizeBytes > BATCH_OVERHEAD_BYTES) yield toRequest(batch, relativeZxid);
}

/**
 * Whether an overloaded Apache server has refused a batch. Apache's client then loses those watches unawares, and
 * Zoowalk's reconnects, to restore them again from the same zxid.
 */
export const isThrottledRestore = ({ operation }: { readonly operation: string }, { err }: ReplyHeader): boolean =>
  err === ErrorCode.ThrottledOp && operation === 'setWatches';

type Batch = Record<WatchKind, string[]>;

function emptyBatch(): Batch {
  return { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };
}

function toRequest(batch: Batch, relativeZxid: Zxid): SetWatchesBatch {
  const record: SetWatches2 = {
    relativeZxid,
    dataWatches: batch.data,
    existWatches: batch.exist,
    childWatches: batch.child,
    persistentWatches: batch.persistent,
    persistentRecursiveWatches: batch.persistentRecursive,
  };
  const needsSetWatches2 = batch.persistent.length > 0 || batch.persistentRecursive.length > 0;
  return {
    type: needsSetWatches2 ? OpCode.setWatches2 : OpCode.setWatches,
    writeBody: (archive) => (needsSetWatches2 ? SetWatches2 : SetWatches).write(archive, record),
  };
}
