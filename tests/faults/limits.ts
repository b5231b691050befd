/**
 * The timeouts of the ensemble under test, and the bounds that it must stay within. The bounds are several times what a correct
 * server needs: they catch a hang or unbounded growth, and a busy machine does not trip them.
 */

export const TICK_MS = 500;
export const SYNC_LIMIT_MS = 14 * TICK_MS;

/** A short stall outlasts the session timeout plus one tick, and ends well before `syncLimit`. */
export const SHORT_SESSION_TIMEOUT_MS = 3000;
export const SHORT_STALL_MS = 4000;

/** How long the ensemble may take to serve again, or to react to a fault. */
export const RECOVERY_LIMIT_MS = 45_000;

export const MIB = 2 ** 20;
export const RSS_LIMIT_BYTES = 768 * MIB;

/** Just below `jute.maxbuffer`. */
export const LARGE_NODE_BYTES = 1_000_000;

export const ZOO_CFG: Readonly<Record<string, string>> = {
  tickTime: String(TICK_MS),
  initLimit: String(SYNC_LIMIT_MS / TICK_MS),
  syncLimit: String(SYNC_LIMIT_MS / TICK_MS),
  maxSessionTimeout: String(RECOVERY_LIMIT_MS),
  maxClientCnxns: '0',
  'admin.enableServer': 'false',
  // Small files, so that faults also hit snapshots and log rolls.
  snapCount: '2000',
  txnLogSizeLimitInKb: '4096',
  preAllocSize: '1024',
};
