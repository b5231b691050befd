/**
 * Hands results and events to the program in the order in which the server sent them. A program that has read a node
 * and is then told of its change must have its result before it is told, whatever it does with the promise in between;
 * and who is told of a change must be told before it can read the new data.
 *
 * A promise runs on only when the present piece of code is done. So an event waits for the end of the turn, and what
 * comes after the event waits behind it.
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

  /** Settles a request: now, unless an event has to go first. */
  settle(result: Settleable): void {
    if (this.pending.length === 0) result.settle();
    else this.pending.push(result);
  }

  /** Calls the watchers with an event, at the end of the turn or later. */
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
      log.error(`a watch threw an error when it was told ${type === 'None' ? state : `${type} ${path}`}`, error);
    for (const watcher of this.watchers) {
      try {
        const result: unknown = watcher(this.event);
        // What an async function asks for after the end is refused: that is no news.
        if (result instanceof Promise) result.catch(state === 'Closed' ? () => {} : logError);
      } catch (error) {
        logError(error);
      }
    }
  }
}
