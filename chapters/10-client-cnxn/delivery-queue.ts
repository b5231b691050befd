/**
 * Delivers results and watch events to the application in the order in which the server sent them. The application must
 * see the result of a read before the watch event for a later change, however long its promise chain is. It must also
 * see a watch event before any result that contains the new data.
 *
 * Promise callbacks run only after the current synchronous code has returned. An event is therefore deferred to the end
 * of the event loop turn, and everything received after it is queued behind it.
 *
 * @apache ClientCnxn.EventThread
 */

import type { Clock, Log } from '#00-introduction/world.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { Fifo } from '#runtime/fifo.js';

export interface Settleable {
  settle(): void;
}

export class DeliveryQueue {
  private readonly clock: Clock;
  private readonly log: Log;
  private readonly pending = new Fifo<Settleable | WatcherNotification>();
  private isScheduled = false;

  constructor(clock: Clock, log: Log) {
    this.clock = clock;
    this.log = log;
  }

  /** Settles a request immediately, unless an earlier event is still queued. */
  settle(result: Settleable): void {
    if (this.pending.length === 0) result.settle();
    else this.pending.push(result);
  }

  /** Queues an event. The watchers are called at the end of the current turn at the earliest. */
  queueEvent(event: WatchedEvent, watchers: ReadonlySet<Watcher>): void {
    this.pending.push(new WatcherNotification(event, watchers));
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.clock.atEndOfTurn(this.drain);
  }

  private readonly drain = (): void => {
    this.isScheduled = false;
    let hasSettled = false;
    for (;;) {
      const next = this.pending.peek();
      if (!next) return;
      if (next instanceof WatcherNotification) {
        if (hasSettled) {
          this.schedule();
          return;
        }
        next.dispatch(this.log);
      } else {
        next.settle();
        hasSettled = true;
      }
      this.pending.shift();
    }
  };
}

class WatcherNotification {
  private readonly event: WatchedEvent;
  private readonly watchers: ReadonlySet<Watcher>;

  constructor(event: WatchedEvent, watchers: ReadonlySet<Watcher>) {
    this.event = event;
    this.watchers = watchers;
  }

  dispatch(log: Log): void {
    const { type, state, path } = this.event;
    const logError = (error: unknown): void =>
      log.error(`a watcher threw an error while handling ${type === 'None' ? state : `${type} ${path}`}`, error);
    for (const watcher of this.watchers) {
      try {
        const result: unknown = watcher(this.event);
        // Requests that an async watcher makes after close always fail, which is not worth logging.
        if (result instanceof Promise) result.catch(state === 'Closed' ? () => {} : logError);
      } catch (error) {
        logError(error);
      }
    }
  }
}
