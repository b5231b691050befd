/**
 * Resolves the host of every member in the background. A follower may never connect to another follower until the leader fails,
 * and if DNS is down by then, the election depends on an address that was resolved beforehand.
 */
import { isIP } from 'node:net';
import type { World } from '#00-introduction/world.js';
import { hostsOf, type MemberSupplier } from '#08-cluster-startup/network/members-only-network.node.js';
import type { HostResolver } from '#runtime/dns/host-resolver.js';

/** How soon a new member, or one whose name does not exist yet, is looked up. */
const CHECK_INTERVAL_MS = 1000;
export const REFRESH_INTERVAL_MS = 10_000;

/** Runs for the rest of the process's life, but does not prolong it. */
export function startMemberDnsRefresh(
  { clock, log }: Pick<World, 'clock' | 'log'>,
  resolver: HostResolver,
  members: MemberSupplier,
): void {
  let nextRefreshMs = new Map<string, number>();
  const refresh = async (host: string): Promise<void> => {
    nextRefreshMs.set(host, Number.POSITIVE_INFINITY);
    // An attempt to connect reports a name that has never been resolved.
    const resolution = await resolver.resolve(host, log).catch(() => null);
    const isFresh =
      resolution !== null && (resolution.refreshed === undefined || (await resolution.refreshed) !== null);
    nextRefreshMs.set(host, isFresh ? clock.monotonicMs() + REFRESH_INTERVAL_MS : 0);
  };
  const check = (): void => {
    const names = hostsOf(members()).filter((host) => isIP(host) === 0);
    nextRefreshMs = new Map(names.map((host) => [host, nextRefreshMs.get(host) ?? 0]));
    for (const [host, atMs] of nextRefreshMs) if (atMs <= clock.monotonicMs()) void refresh(host);
    clock.schedule(CHECK_INTERVAL_MS, check, true);
  };
  check();
}
