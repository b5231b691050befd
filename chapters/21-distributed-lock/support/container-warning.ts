/**
 * Warns when a recipe is about to keep its state in a node that the server may delete (Zoowalk only). No client can tell
 * a container from a persistent node, but the containers that locks create as their parents never have data.
 */
import type { World } from '#00-introduction/world.js';
import type { Stat } from '#05-jute/records/data.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';

/** A program that prepares one node per user must not flood its log. */
const MAX_WARNINGS_PER_CLIENT = 10;

/** By client, because all of its sessions share one `World`. */
const warnedPaths = new WeakMap<World, Set<string>>();

/** @param consequence what the node's deletion would do to the recipe */
export function warnIfPossibleContainer(world: World, path: string, stat: Stat, consequence: string): void {
  if (stat.dataLength > 0 || stat.version > 0 || stat.ephemeralOwner !== NO_SESSION) return;
  const warned = warnedPaths.get(world) ?? new Set();
  if (warned.has(path) || warned.size >= MAX_WARNINGS_PER_CLIENT) return;
  warnedPaths.set(world, warned.add(path));
  world.log.warn(
    `${path} may be a container, such as a lock's parent. If so, the server deletes it after its last child, and ${consequence}. Give the recipe a path of its own, or ignore this if you know that the node is not a container.`,
  );
}
