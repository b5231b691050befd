/**
 * A typed event emitter for code that also runs in a browser. It has the methods of Node's `EventEmitter`, so that
 * `events.once` and `events.on` accept it.
 *
 * Unlike in Node.js, emitting never throws: a listener's error is logged and the other listeners are still called.
 */
import type { Log } from '#00-introduction/world.js';
import { describeValue } from '#runtime/option-validation.js';

type EventName = string | symbol;
type Listener<Args extends unknown[]> = (...args: Args) => void;

interface Subscription {
  readonly name: EventName;
  readonly listener: Listener<never[]>;
  readonly isOnce: boolean;
}

/** @typeParam Events maps each event's name to the arguments of its listeners */
export class Emitter<Events extends Record<keyof Events, unknown[]>> {
  readonly #log: Log;
  /** Replaced on every change, so that a listener can subscribe or unsubscribe during `emit`. */
  #subscriptions: readonly Subscription[] = [];

  /** @param log receives the errors of listeners */
  constructor(log: Log) {
    this.#log = log;
  }

  /** Calls `listener` for every event with this name. */
  on<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.#replace([...this.#subscriptions, subscription(name, listener, false)]);
  }

  /** Calls `listener` for the next event with this name. */
  once<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.#replace([...this.#subscriptions, subscription(name, listener, true)]);
  }

  /** Removes a listener that was added with `on` or `once`. */
  off<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    const found = this.#named(name).findLast((other) => other.listener === (listener as unknown));
    return this.#replace(this.#subscriptions.filter((other) => other !== found));
  }

  /** Calls the event's listeners in order, and returns whether it had any. */
  emit<Name extends keyof Events>(name: Name, ...args: Events[Name]): boolean {
    const called = this.#named(name);
    const logError = (error: unknown): void =>
      this.#log.error(`a listener for "${String(name)}" threw an error`, error);
    for (const current of called) {
      if (current.isOnce) {
        // An earlier listener may have emitted the same event.
        if (!this.#subscriptions.includes(current)) continue;
        this.#replace(this.#subscriptions.filter((other) => other !== current));
      }
      try {
        const result: unknown = Reflect.apply(current.listener, this, args);
        if (result instanceof Promise) result.catch(logError);
      } catch (error) {
        logError(error);
      }
    }
    return called.length > 0;
  }

  /** Removes the listeners of one event, or of all events. */
  removeAllListeners(name?: EventName): this {
    return this.#replace(this.#subscriptions.filter((other) => name !== undefined && other.name !== name));
  }

  /** The number of listeners for an event. */
  listenerCount(name: EventName): number {
    return this.#named(name).length;
  }

  /** The names of the events that have listeners. */
  eventNames(): EventName[] {
    return [...new Set(this.#subscriptions.map(({ name }) => name))];
  }

  // ------------------------------------------------------------------------ the rest of Node's `EventEmitter`

  /** @hidden */
  addListener<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.on(name, listener);
  }

  /** @hidden */
  removeListener<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.off(name, listener);
  }

  /** @hidden */
  prependListener<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.#replace([subscription(name, listener, false), ...this.#subscriptions]);
  }

  /** @hidden */
  prependOnceListener<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): this {
    return this.#replace([subscription(name, listener, true), ...this.#subscriptions]);
  }

  /** @hidden */
  listeners(name: EventName): (() => void)[] {
    return this.#named(name).map(({ listener }) => listener);
  }

  /** @hidden */
  rawListeners(name: EventName): (() => void)[] {
    return this.listeners(name);
  }

  /** @hidden */
  getMaxListeners(): number {
    return Number.POSITIVE_INFINITY;
  }

  /** @hidden */
  setMaxListeners(_count: number): this {
    return this;
  }

  /**
   * Called after a listener was added or removed, so that a subclass can watch its source only while it has listeners.
   * @hidden
   */
  protected onListenersChanged(): void {}

  #named(name: PropertyKey): Subscription[] {
    return this.#subscriptions.filter((other) => other.name === name);
  }

  #replace(subscriptions: readonly Subscription[]): this {
    this.#subscriptions = subscriptions;
    this.onListenersChanged();
    return this;
  }
}

function subscription(name: PropertyKey, listener: unknown, isOnce: boolean): Subscription {
  if (typeof listener !== 'function') {
    throw new TypeError(`the listener must be a function, not ${describeValue(listener)}`);
  }
  return { name: name as EventName, listener: listener as Listener<never[]>, isOnce };
}
