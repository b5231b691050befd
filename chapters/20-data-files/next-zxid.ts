/**
 * The rule for detecting gaps in a history: zxids are consecutive within an epoch, and each epoch's counter starts at
 * 1.
 *
 * Zxids do not show where an epoch ended or whether it had any transactions. A history that lacks the end of an epoch,
 * or an entire epoch, therefore still satisfies the rule.
 */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';

/**
 * Returns the zxid that `next` must have to follow `last` without a gap. If `next` is larger, this is the first missing
 * zxid.
 */
export function expectedNextZxid(last: Zxid, next: Zxid): Zxid {
  // A counter of 0 does not start an epoch: a standalone server reaches it when its counter overflows.
  const firstOfEpoch = (((next - 1n) >> 32n) << 32n) + 1n;
  return zxid(firstOfEpoch > last ? firstOfEpoch : last + 1n);
}
