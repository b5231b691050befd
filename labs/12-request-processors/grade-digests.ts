/** Locates a digest mismatch for the report. The server only counts them. */

import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { recover } from '#32-storage/recovery.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

/**
 * Finds the first transaction whose logged digest is wrong, by a binary search over prefixes of the log.
 * @param server a standalone server that has just recovered
 * @returns null if all digests matched
 */
export function findDigestMismatch({ world, config, database, maxElementBytes }: ZooKeeperServer): Zxid | null {
  if (database.divergence.mismatches === 0) return null;
  const settings = {
    ...database.settings,
    extendedTypes: config.extendedTypesEnabled,
    digest: true,
    maxElementBytes,
    trustEmptySnapshot: false,
  };
  let matching = zxid(0n);
  let mismatching = database.tree.lastProcessedZxid;
  while (mismatching - matching > 1n) {
    const upTo = zxid((matching + mismatching) / 2n);
    const { digestMismatches } = recover(new DryRunDisk(world.disk), SILENT_LOG, { ...settings, upTo });
    if (digestMismatches > 0) mismatching = upTo;
    else matching = upTo;
  }
  return mismatching;
}
