/** Finds the queues of locks and elections in a tree: ephemeral znodes in order, and who watches whom. */
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

export interface QueueView {
  readonly path: string;
  /** In sequence order. The owner of the first holds the lock. */
  readonly contenders: readonly Contender[];
}

export interface Contender {
  /** The znode's name. */
  readonly name: string;
  readonly owner: string;
  /** The other clients that are notified when it is deleted. */
  readonly watchers: readonly string[];
}

const SEQUENCE = /\d{10}$/;

/** The paths that are used as queues: parents of ephemeral sequential znodes, and single watched ephemeral znodes. */
export function findQueuePaths(views: readonly ServerView[]): string[] {
  const paths = views.flatMap(({ znodes, watches }) =>
    znodes
      .filter(
        ({ path, owner }) => owner !== null && (SEQUENCE.test(path) || watches.some((watch) => watch.path === path)),
      )
      .map(({ path }) => queuePathOf(path)),
  );
  return [...new Set(paths)];
}

/** @param views the servers that are serving, most up to date first. Each knows only its own clients' watches */
export function viewQueue(queuePath: string, views: readonly ServerView[]): QueueView {
  const watches = views.flatMap((view) => view.watches);
  const contenders = (views[0]?.znodes ?? [])
    .filter(({ path }) => queuePathOf(path) === queuePath)
    .sort((a, b) => a.path.slice(-10).localeCompare(b.path.slice(-10)))
    .flatMap(({ path, owner }) => {
      if (owner === null) return [];
      const watchers = watches.filter((watch) => watch.path === path && watch.client !== owner);
      const name = path.slice(path.lastIndexOf('/') + 1);
      return [{ name, owner, watchers: [...new Set(watchers.map(({ client }) => client))].sort() }];
    });
  return { path: queuePath, contenders };
}

const queuePathOf = (path: string): string => (SEQUENCE.test(path) ? parentPath(path) : path);
