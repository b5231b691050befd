/**
 * Quotas: limits on the node count and data size of a subtree. Limits and usage are themselves stored in znodes:
 *
 *     /zookeeper/quota/payout/zookeeper_limits    count=10,bytes=-1=;byteHardLimit=1000;countHardLimit=-1
 *     /zookeeper/quota/payout/zookeeper_stats     count=3,bytes=27
 *
 * Every server updates the usage locally and deterministically, without a transaction or a version change.
 *
 * Invariant: a node counts only toward the quota of its nearest ancestor that has limits.
 *
 * @apache Quotas, StatsTrack, server.ZooKeeperServer#checkQuota
 */
import { Buffer } from 'node:buffer';
import type { DataNode } from '#01-data-model/data-node.js';
import { PathMap } from '#01-data-model/path-map.js';
import { nodeName, parentPath } from '#01-data-model/znode/node-path.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import {
  formatQuota,
  parseQuota,
  QUOTA_PATH,
  type StatsTrack,
  UNLIMITED,
} from '#06-network-protocol/znode/stats-track.js';

const QUOTA_PATH_PREFIX = `${QUOTA_PATH}/`;
const LIMIT_NODE = 'zookeeper_limits';
const STAT_NODE = 'zookeeper_stats';

/** The tree operations that quotas depend on. */
export interface QuotaNodes {
  get(path: string): DataNode | undefined;
  /** Replaces a node's data without changing its version or triggering watches. */
  setQuotaUsage(path: string, data: Buffer): void;
}

export class Quotas {
  private readonly nodes: QuotaNodes;
  private readonly limited = new PathMap<object>();
  /** Every step of a multi reads the limits, and a client can fill their node with a megabyte. */
  private readonly parsed = new WeakMap<Buffer, StatsTrack>();

  constructor(nodes: QuotaNodes) {
    this.nodes = nodes;
  }

  /**
   * Checks that a change stays within the hard limits.
   * @param countDiff the change in the number of nodes
   * @param bytesDiff the change in data size
   * @param warn called if the change would cross a soft limit
   * @throws {KeeperException} QuotaExceeded
   */
  check(path: string, countDiff: number, bytesDiff: number, warn: (message: string) => void): void {
    const prefix = this.findQuotaPrefix(path);
    const limits = prefix === null ? null : this.read(prefix, LIMIT_NODE);
    const usage = prefix === null ? null : this.read(prefix, STAT_NODE);
    if (prefix === null || !limits || !usage) return;
    const checkLimit = (unit: string, current: number, diff: number, hard: number, soft: number): void => {
      if (diff === 0) return;
      if (hard > -1 && current + diff > hard) throw KeeperException.of(ErrorCode.QuotaExceeded);
      if (hard === -1 && soft > -1 && current <= soft && current + diff > soft) {
        warn(`${prefix} exceeds its soft quota of ${soft} ${unit}: ${path} brings it to ${current + diff}`);
      }
    };
    checkLimit('nodes', usage.count, countDiff, limits.countHardLimit, limits.count);
    checkLimit('bytes', usage.bytes, bytesDiff, limits.byteHardLimit, limits.bytes);
  }

  nodeCreated(path: string, dataBytes: number): void {
    const limited = quotaTargetOf(path, LIMIT_NODE);
    if (limited !== null) this.limited.set(limited, {});
    const counted = quotaTargetOf(path, STAT_NODE);
    if (counted !== null) this.recount(counted);
    this.updateUsage(path, 1, dataBytes);
  }

  nodeDeleted(path: string, dataBytes: number): void {
    const limited = quotaTargetOf(path, LIMIT_NODE);
    if (limited !== null) this.limited.delete(limited);
    this.updateUsage(path, -1, -dataBytes);
  }

  dataChanged(path: string, bytesDiff: number): void {
    this.updateUsage(path, 0, bytesDiff);
  }

  /** Registers the quotas in a loaded snapshot and recomputes their usage. */
  restore(): void {
    for (const limited of this.limitedPaths()) {
      this.limited.set(limited, {});
      this.recount(limited);
    }
  }

  /** All quotas, for monitoring. */
  *list(): Generator<{ path: string; limits: StatsTrack | null; usage: StatsTrack | null }> {
    for (const path of this.limitedPaths())
      yield { path, limits: this.read(path, LIMIT_NODE), usage: this.read(path, STAT_NODE) };
  }

  private *limitedPaths(): Generator<string> {
    const stack = [QUOTA_PATH];
    for (let nodePath = stack.pop(); nodePath !== undefined; nodePath = stack.pop()) {
      const limited = quotaTargetOf(nodePath, LIMIT_NODE);
      if (limited !== null) yield limited;
      for (const name of this.nodes.get(nodePath)?.children ?? []) stack.push(`${nodePath}/${name}`);
    }
  }

  private updateUsage(path: string, countDiff: number, bytesDiff: number): void {
    const prefix = this.findQuotaPrefix(path);
    const usage = prefix === null ? null : this.read(prefix, STAT_NODE);
    if (prefix === null || !usage) return;
    this.write(prefix, { ...usage, count: usage.count + countDiff, bytes: usage.bytes + bytesDiff });
  }

  /** The nearest path at or above `path` that has a quota. The root cannot have one. */
  private findQuotaPrefix(path: string): string | null {
    if (this.limited.size === 0) return null;
    for (let prefix = path; prefix !== '/'; prefix = parentPath(prefix)) if (this.limited.has(prefix)) return prefix;
    return null;
  }

  private recount(prefix: string): void {
    const node = this.nodes.get(prefix);
    this.write(prefix, {
      ...UNLIMITED,
      count: node ? 1 + node.descendantCount : 0,
      bytes: node?.subtreeDataBytes ?? 0,
    });
  }

  private read(prefix: string, name: string): StatsTrack | null {
    const data = this.nodes.get(`${QUOTA_PATH}${prefix}/${name}`)?.data;
    if (!data) return data === null ? UNLIMITED : null;
    if (!this.parsed.has(data)) this.parsed.set(data, parseQuota(data.toString('utf8')));
    return this.parsed.get(data) as StatsTrack;
  }

  private write(prefix: string, usage: StatsTrack): void {
    this.nodes.setQuotaUsage(`${QUOTA_PATH}${prefix}/${STAT_NODE}`, Buffer.from(formatQuota(usage), 'utf8'));
  }
}

/** If `path` is a quota node called `name`, returns the path that the quota applies to. */
function quotaTargetOf(path: string, name: string): string | null {
  if (!path.startsWith(QUOTA_PATH_PREFIX) || nodeName(path) !== name) return null;
  const limited = parentPath(path).slice(QUOTA_PATH.length);
  return limited === '' ? null : limited;
}
