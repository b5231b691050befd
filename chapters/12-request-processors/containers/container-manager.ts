/**
 * Deletes containers whose last child is gone, and TTL nodes that have not been modified within their TTL. It scans
 * periodically and submits each deletion as a request, so that it becomes an ordinary transaction.
 *
 * @apache server.ContainerManager
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { isExpired } from '#12-request-processors/operations/delete-container.js';

export interface ContainerSettings {
  readonly containerCheckIntervalMs: number;
  readonly containerMaxPerMinute: number;
  /** A container that never had a child is deleted after this time. 0 means never. */
  readonly containerMaxNeverUsedIntervalMs: number;
}

const MINUTE_MS = 60_000;

export class ContainerManager {
  private readonly clock: Clock;
  private readonly tree: DataTree;
  private readonly settings: ContainerSettings;
  private readonly requestDeletion: (path: string) => void;
  private timer: Timer | null = null;

  /** @param requestDeletion submits the deletion, which fails if the node has been used in the meantime */
  constructor(clock: Clock, tree: DataTree, settings: ContainerSettings, requestDeletion: (path: string) => void) {
    this.clock = clock;
    this.tree = tree;
    this.settings = settings;
    this.requestDeletion = requestDeletion;
  }

  start(): void {
    this.timer = this.clock.schedule(this.settings.containerCheckIntervalMs, () =>
      this.deleteThrottled([...this.getCandidates()]),
    );
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  /** Rate-limits the deletions, because a burst would delay clients' writes. */
  private deleteThrottled(paths: readonly string[], next = 0): void {
    const path = paths[next];
    if (path === undefined) {
      this.start();
      return;
    }
    this.requestDeletion(path);
    const pauseMs = MINUTE_MS / Math.max(1, this.settings.containerMaxPerMinute);
    this.timer = this.clock.schedule(pauseMs, () => this.deleteThrottled(paths, next + 1));
  }

  private *getCandidates(): Iterable<string> {
    const nowMs = this.clock.wallMs();
    for (const path of this.tree.selfDeletingPaths()) {
      const node = this.tree.get(path);
      if (
        node &&
        node.childCount === 0 &&
        isExpired(this.tree, node, nowMs, this.settings.containerMaxNeverUsedIntervalMs)
      )
        yield path;
    }
  }
}
