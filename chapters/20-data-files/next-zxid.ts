/**
 * Which number follows which in a history: within an epoch one follows the other, and each epoch begins with 1.
 *
 * The numbers don't tell where an epoch has ended, nor whether anything was written in it. So a history that lacks the end of
 * one, or all of it, keeps this rule.
 */
import { type Zxid, zxid } from '#06-network-protocol/ids.js';

/** The number that `next` should have, as it comes after `last`. If it has a larger one, those from here on are missing. */
export function expectedNextZxid(last: Zxid, next: Zxid): Zxid {
  // A counter of 0 begins no epoch: a server that is alone comes to it by counting on.
  const firstOfEpoch = (((next - 1n) >> 32n) << 32n) + 1n;
  return zxid(firstOfEpoch > last ? firstOfEpoch : last + 1n);
}
