/** The reserved znodes, which exist in every tree and cannot be deleted. */
import { QUOTA_PATH } from '#06-network-protocol/znode/stats-track.js';

export const CONFIG_PATH = '/zookeeper/config';

/** Parents before children. */
export const RESERVED_PATHS: ReadonlySet<string> = new Set(['/', '/zookeeper', QUOTA_PATH, CONFIG_PATH]);

export const isReservedPath = (path: string): boolean => RESERVED_PATHS.has(path);
