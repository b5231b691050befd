/**
 * Measures how many watchers each event notifies. A change that notifies hundreds (the herd effect) slows down both the
 * server and its clients.
 *
 * @apache server.ServerMetrics#NODE_CHANGED_WATCHER
 */

import { EventType } from '#06-network-protocol/event-types.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { Summary } from '#runtime/summary.js';

export class WatchEventStats {
  readonly created = new Summary();
  readonly deleted = new Summary();
  readonly changed = new Summary();
  readonly children = new Summary();
  /** The most recent event and its watcher count. All notifications for one event are consecutive. */
  private type = 0;
  private path = '';
  private zxid = NO_ZXID;
  private notifiedCount = 0;

  /** Counts one notification. */
  record(type: number, path: string, zxid: Zxid): void {
    if (zxid !== this.zxid || type !== this.type || path !== this.path) {
      this.flush();
      this.type = type;
      this.path = path;
      this.zxid = zxid;
    }
    this.notifiedCount++;
  }

  /** Call before reading the summaries. */
  flush(): void {
    if (this.notifiedCount > 0) this.summaryOf(this.type)?.add(this.notifiedCount);
    this.notifiedCount = 0;
  }

  private summaryOf(type: number): Summary | null {
    if (type === EventType.NodeCreated) return this.created;
    if (type === EventType.NodeDeleted) return this.deleted;
    if (type === EventType.NodeDataChanged) return this.changed;
    return type === EventType.NodeChildrenChanged ? this.children : null;
  }
}
