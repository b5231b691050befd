/**
 * The version that this server reports: the ZooKeeper release that it emulates, then Zoowalk's own name and version.
 */
export const VERSION = '3.9.5-zoowalk-0.1.0';

/** The version with its build time, in the format that monitoring tools expect. */
export const FULL_VERSION = `${VERSION}, built on 2026-12-18 23:09 UTC`;
