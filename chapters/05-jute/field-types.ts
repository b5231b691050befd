/**
 * Maps `long` fields to more specific TypeScript types, by field name. The IDL has a single 64-bit type, but the
 * compiler should reject a session ID where a zxid is expected, and times are easier to work with as `number` than as
 * `bigint`.
 */

export type LongKind =
  /** A transaction ID: `Zxid`. */
  | 'zxid'
  /** A session ID: `SessionId`. */
  | 'sessionId'
  /** Milliseconds, which fit in a JavaScript `number` for the next 285,000 years. */
  | 'timeMs'
  /** Anything else: `bigint`. */
  | 'plain';

const LONG_KINDS: ReadonlyMap<string, LongKind> = new Map<string, LongKind>([
  ['zxid', 'zxid'],
  ['czxid', 'zxid'],
  ['mzxid', 'zxid'],
  ['pzxid', 'zxid'],
  ['lastZxidSeen', 'zxid'],
  ['relativeZxid', 'zxid'],

  ['sessionId', 'sessionId'],
  ['clientId', 'sessionId'],
  ['ephemeralOwner', 'sessionId'],

  ['ctime', 'timeMs'],
  ['mtime', 'timeMs'],
  ['time', 'timeMs'],
  ['ttl', 'timeMs'],
]);

/** @param fieldName the name of a field of type `long` */
export function longKind(fieldName: string): LongKind {
  return LONG_KINDS.get(fieldName) ?? 'plain';
}
