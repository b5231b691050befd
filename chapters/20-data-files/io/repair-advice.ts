/** What an error about damaged or missing data files recommends. None of these steps deletes or overwrites anything. */
export const REPAIR_ADVICE =
  'If this server belongs to an otherwise healthy ensemble, move its version-2 directories aside and restart it to sync ' +
  'from the leader. Otherwise run `zoowalk files repair`, which reports what would be lost and builds a new data ' +
  'directory from the rest, or restore a backup.';
