/**
 * What the path of a node tells by itself: its parent, its name, and the hash by which a `PathMap` finds it. `/` is its
 * own parent.
 *
 * Several parts of a server ask about the same path, one after the other, and then about its parent. So one look at the
 * characters finds the hashes of both, and is remembered until another path comes.
 */

/**
 * 32 bits that no client can guess: else it could choose paths that all want the same place in a map, and make every look-up
 * long. Nothing but speed depends on them, so a simulated run is the same with any.
 */
// biome-ignore lint/style/noRestrictedGlobals: the same in every run is what it must not be
const SEED = crypto.getRandomValues(new Int32Array(1))[0] as number;
const SLASH = '/'.charCodeAt(0);
const ROOT_HASH = finalizeHash(hashStep(SEED, SLASH));

interface ParsedPath {
  path: string;
  hash: number;
  parentLength: number;
  parentHash: number;
  /** Null until somebody asks for it. */
  parent: string | null;
}

const last: ParsedPath = { path: '/', hash: ROOT_HASH, parentLength: 0, parentHash: ROOT_HASH, parent: '/' };

/** @param path a valid path, or one that at least holds a `/` */
export function parentPath(path: string): string {
  if (path !== last.path) parsePath(path);
  last.parent ??= last.parentLength === 0 ? '/' : internPrefix(path, last.parentLength, last.parentHash);
  return last.parent;
}

/** The last component: what the parent calls this node. */
export function nodeName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** 32 bits, with a sign. */
export function pathHash(path: string): number {
  if (path === last.path) return last.hash;
  if (path === last.parent) return last.parentHash;
  parsePath(path);
  return last.hash;
}

/** What the hash is before the last slash is the hash of the parent. */
function parsePath(path: string): void {
  let hash = SEED;
  let parentLength = 0;
  let parentHash = 0;
  for (let i = 0; i < path.length; i++) {
    const unit = path.charCodeAt(i);
    if (unit === SLASH) {
      parentLength = i;
      parentHash = hash;
    }
    hash = hashStep(hash, unit);
  }
  last.path = path;
  last.hash = finalizeHash(hash);
  last.parentLength = parentLength;
  last.parentHash = parentLength === 0 ? ROOT_HASH : finalizeHash(parentHash);
  last.parent = null;
}

/**
 * One step of FNV-1a, and then the upper bits go into the lower ones. Without that, a character would meet seven bits of the
 * seed only, and paths could be prepared that have one hash whatever the other bits are.
 */
function hashStep(hash: number, unit: number): number {
  const product = Math.imul(hash ^ unit, 0x01000193);
  return product ^ (product >>> 15);
}

/** The lower bits name the place in a map: let the upper ones have a say in them. */
function finalizeHash(hash: number): number {
  const half = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return half ^ (half >>> 13);
}

/**
 * The first characters of a path: the same string as last time, if it is still known. Many nodes have one parent, and one
 * string is compared, and found in a map, several times as fast as a piece of another one.
 */
function internPrefix(path: string, length: number, hash: number): string {
  const slot = hash & (INTERN_TABLE_SIZE - 1);
  const candidate = internedPaths[slot] as string;
  if (candidate.length === length && hasPrefix(path, candidate)) return candidate;
  // Joined, since the slice alone would be a view of the whole path, and keep it in memory.
  const prefix = [path.slice(0, 1), path.slice(1, length)].join('');
  if (length <= MAX_INTERNED_LENGTH) internedPaths[slot] = prefix;
  return prefix;
}

/** What `startsWith` does, without a call for the few characters of most paths. */
function hasPrefix(path: string, prefix: string): boolean {
  for (let i = prefix.length - 1; i >= 0; i--) if (path.charCodeAt(i) !== prefix.charCodeAt(i)) return false;
  return true;
}

/** A power of two. */
const INTERN_TABLE_SIZE = 1024;
/** Clients choose the paths: they must not fill the memory with them. */
const MAX_INTERNED_LENGTH = 1024;
const internedPaths: string[] = Array.from({ length: INTERN_TABLE_SIZE }, () => '/');
