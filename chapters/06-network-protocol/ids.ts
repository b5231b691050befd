/**
 * ZooKeeper's two 64-bit identifiers, the zxid and the session id. Both are `bigint`, branded so that the compiler
 * rejects one in place of the other.
 */

declare const brand: unique symbol;

/**
 * A transaction id: the epoch in the high 32 bits and a counter in the low 32. Zxids define the total order of
 * transactions.
 */
export type Zxid = bigint & { readonly [brand]: 'Zxid' };

/** The top byte is the id of the server that created the session. */
export type SessionId = bigint & { readonly [brand]: 'SessionId' };

export const zxid = (value: bigint): Zxid => value as Zxid;
export const sessionId = (value: bigint): SessionId => value as SessionId;

export const NO_ZXID = zxid(0n);
/** No session. As an `ephemeralOwner`, it marks a node that no session owns. */
export const NO_SESSION = sessionId(0n);

/** Formats an id as in log lines and file names: lowercase, unpadded, and unsigned. */
export const hex = (value: bigint): string => BigInt.asUintN(64, value).toString(16);
