/**
 * The encoding of a node's kind in its 64-bit `ephemeralOwner` field. The field holds either the id of the session that
 * owns an ephemeral node or a marker that cannot be a session id:
 *
 *     0                            a persistent node
 *     0x8000000000000000           a container
 *     0xff 00 00 <ttl, 5 bytes>    a TTL node, with its TTL in milliseconds (only with extendedTypesEnabled)
 *     anything else                an ephemeral node owned by that session
 *
 * @apache server.EphemeralType
 */
import { NO_SESSION, type SessionId, sessionId } from '#06-network-protocol/ids.js';

export type NodeKind = 'persistent' | 'ephemeral' | 'container' | 'ttl';

export const CONTAINER_OWNER: SessionId = sessionId(-0x8000000000000000n);

/** The maximum TTL: 2^40 - 1 milliseconds, almost 35 years. */
export const MAX_TTL_MS = 0xff_ffff_ffff;

const TTL_MARKER = -0x0100000000000000n; // 0xff00000000000000 as a signed long
const TTL_MASK = 0x00ff_ffff_ffffn;
const EXTENDED_FEATURE_MASK = 0x00ff_ff00_0000_0000n;

/** @param ttlMs 1 to MAX_TTL_MS */
export const ttlOwner = (ttlMs: number): SessionId => sessionId(TTL_MARKER | BigInt(ttlMs));

/** Extracts the TTL that `ttlOwner` encoded in an owner field. */
export const ttlMsOf = (owner: SessionId): number => Number(owner & TTL_MASK);

/** Whether an owner field has the TTL bit pattern. Detects TTL nodes on a server without extended types. */
export const looksLikeTtl = (owner: SessionId): boolean => (owner & ~TTL_MASK) === TTL_MARKER;

/** @param extendedTypes whether `extendedTypesEnabled` is set; without it a TTL node looks like an ephemeral */
export function nodeKind(owner: SessionId, extendedTypes: boolean): NodeKind {
  if (owner === NO_SESSION) return 'persistent';
  if (owner === CONTAINER_OWNER) return 'container';
  // An unknown extended type has no owning session, so it is treated as persistent.
  if (extendedTypes && owner >> 56n === -1n) return (owner & EXTENDED_FEATURE_MASK) === 0n ? 'ttl' : 'persistent';
  return 'ephemeral';
}
