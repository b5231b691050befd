/**
 * The first starters of labs 16, 18 and 19 had no reconfiguration and no xid 0 in their contracts, so the checks leave
 * those cases out for a file that was written for one. Only such a file imports `untyped-packets.ts`, which sets this.
 */
export const learnerFile = { isFromFirstRelease: false };
