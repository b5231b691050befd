/** The branded type for server IDs. */

declare const brand: unique symbol;

/**
 * The N in `server.N`, and the contents of the server's `myid` file. It is a 64-bit integer on the wire, where Apache
 * calls it `sid`.
 */
export type ServerId = bigint & { readonly [brand]: 'ServerId' };

export const serverId = (value: bigint): ServerId => value as ServerId;
