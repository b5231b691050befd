/** Zoowalk only. Without `extendedTypesEnabled`, a TTL node looks like an ephemeral node whose session is gone. */
import { looksLikeTtl } from '#01-data-model/znode/ephemeral-owner.js';
import type { Database } from '#32-storage/database.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';

/** @returns why a standalone server or a leader must not start on this data; null if it may */
export function disabledTtlError(data: Pick<Database, 'tree' | 'sessionTimeoutsMs'>): RecoveryError | null {
  const owner = [...data.tree.ephemeralOwners()].find((id) => looksLikeTtl(id) && !data.sessionTimeoutsMs.has(id));
  if (owner === undefined) return null;
  const [path] = data.tree.ephemerals(owner);
  return new RecoveryError(
    `${path} is a TTL node: set extendedTypesEnabled=true, or it would be deleted as an orphaned ephemeral node`,
  );
}
