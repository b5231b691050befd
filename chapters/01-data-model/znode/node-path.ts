/**
 * Path utilities: a node's parent, its name, and the hash that `PathMap` uses. `/` is its own parent.
 *
 * Several components of the server look up the same path in succession, and then its parent. A single pass over the
 * characters therefore computes both hashes, and the result is cached until a different path is parsed.
 */

/**
 * A random hash seed that prevents hash flooding: a client that could predict hashes could choose colliding paths and
 * make every lookup slow. Only performance depends on the seed, so simulations stay deterministic.
 */
// biome-ignore lint/style/noRestrictedGlobals: the seed must be unpredictable, not reproducible
const SEED = crypto.getRandomValues(new Int32Array(1))[0] as number;
const SLASH = '/'.charCodeAt(0);
const ROOT_HASH = finalizeHash(hashStep(SEED, SLASH));

interface ParsedPath {
  path: string;
  hash: number;
  parentLength: number;
  /** Before `finalizeHash`. */
  parentState: number;
  parentHash: number;
  /** Computed lazily. */
  parent: string | null;
}

const last: ParsedPath = {
  path: '/',
  hash: ROOT_HASH,
  parentLength: 0,
  parentState: 0,
  parentHash: ROOT_HASH,
  parent: '/',
};

/** @param path a valid path, or at least one that contains a `/` */
export function parentPath(path: string): string {
  if (path === last.parent) parseParent(path);
  else if (path !== last.path) parsePath(path);
  last.parent ??= last.parentLength === 0 ? '/' : internPrefix(path, last.parentLength, last.parentHash);
  return last.parent;
}

/** The last path component. */
export function nodeName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Returns a signed 32-bit hash. */
export function pathHash(path: string): number {
  if (path === last.path) return last.hash;
  if (path === last.parent) return last.parentHash;
  parsePath(path);
  return last.hash;
}

/** The intermediate hash just before the last slash is the parent's hash. */
function parsePath(path: string): void {
  let hash = SEED;
  let parentLength = 0;
  let parentState = 0;
  for (let i = 0; i < path.length; i++) {
    const unit = path.charCodeAt(i);
    if (unit === SLASH) {
      parentLength = i;
      parentState = hash;
    }
    hash = hashStep(hash, unit);
  }
  remember(path, finalizeHash(hash), parentLength, parentState);
}

/** Parses the last path's parent by undoing the steps of its name, so that a walk up to the root takes linear time. */
function parseParent(parent: string): void {
  let state = last.parentState;
  let length = parent.length;
  do state = undoHashStep(state, parent.charCodeAt(--length));
  while (length > 0 && parent.charCodeAt(length) !== SLASH);
  remember(parent, last.parentHash, length, state);
}

function remember(path: string, hash: number, parentLength: number, parentState: number): void {
  last.path = path;
  last.hash = hash;
  last.parentLength = parentLength;
  last.parentState = parentState;
  last.parentHash = parentLength === 0 ? ROOT_HASH : finalizeHash(parentState);
  last.parent = null;
}

/**
 * One FNV-1a step, followed by folding the high bits into the low bits. Without the fold, a character would interact
 * with only seven bits of the seed, and an attacker could precompute paths that collide regardless of the other bits.
 */
function hashStep(hash: number, unit: number): number {
  const product = Math.imul(hash ^ unit, 0x01000193);
  return product ^ (product >>> 15);
}

/** The multiplier is the inverse of FNV's prime, modulo 2^32. */
const undoHashStep = (hash: number, unit: number): number =>
  Math.imul(hash ^ (hash >>> 15) ^ (hash >>> 30), 0x359c449b) ^ unit;

/** Mixes the high bits into the low bits, which select the slot in a map. */
function finalizeHash(hash: number): number {
  const half = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return half ^ (half >>> 13);
}

/**
 * Returns a prefix of a path, reusing the same string as last time if it is still in the intern table. Many nodes share
 * a parent, and comparing or looking up an interned string is several times faster than doing so with a fresh slice.
 */
function internPrefix(path: string, length: number, hash: number): string {
  if (length > MAX_INTERNED_LENGTH) return path.slice(0, length);
  const slot = hash & (INTERN_TABLE_SIZE - 1);
  const candidate = internedPaths[slot] as string;
  if (candidate.length === length && hasPrefix(path, candidate)) return candidate;
  // The join forces a copy. A plain slice would be a view that keeps the whole path in memory.
  const prefix = [path.slice(0, 1), path.slice(1, length)].join('');
  internedPaths[slot] = prefix;
  return prefix;
}

/** Equivalent to `startsWith`, but avoids the cost of the call, which dominates for short paths. */
function hasPrefix(path: string, prefix: string): boolean {
  for (let i = prefix.length - 1; i >= 0; i--) if (path.charCodeAt(i) !== prefix.charCodeAt(i)) return false;
  return true;
}

/** Must be a power of two. */
const INTERN_TABLE_SIZE = 1024;
/** Clients choose the paths, so the memory that the intern table retains must be bounded. */
const MAX_INTERNED_LENGTH = 256;
const internedPaths: string[] = Array.from({ length: INTERN_TABLE_SIZE }, () => '/');
