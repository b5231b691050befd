/** Checks the open-file limit before a benchmark opens many sessions, because a server at the limit just drops them. */

/** For jars, logs and the runtime's own descriptors. */
const SPARE_FILES = 200;

interface LimitsReport {
  /** Absent on Windows. */
  readonly userLimits?: { readonly open_files: { readonly soft: number | 'unlimited' } };
}

/** @throws {Error} if a process cannot hold this many connections */
export function assertCanOpen(sessions: number, limit: number = openFileLimit()): void {
  const needed = sessions + SPARE_FILES;
  if (needed <= limit) return;
  throw new Error(
    `${sessions} sessions need ${needed} open files per process, but the limit is ${limit}.\n` +
      `Raise it with: ulimit -n ${needed}`,
  );
}

function openFileLimit(): number {
  const limit = (process.report.getReport() as LimitsReport).userLimits?.open_files.soft;
  return typeof limit === 'number' ? limit : Number.POSITIVE_INFINITY;
}
