/** A named `Watcher` for the unit checks that records the events it receives. */
import { inspect } from 'node:util';
import type { Watcher, WatchManager } from '#02-watch/watch-manager.js';
import type { ACL } from '#05-jute/records/data.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { Attempt } from '../runner/checks/attempt.js';

export class Listener implements Watcher {
  readonly name: string;
  /** Called on each event. */
  onEvent: () => void = () => {};
  private events: string[] = [];
  private lastZxid: Zxid = NO_ZXID;
  private lastAcl: readonly ACL[] | null = null;

  constructor(name: string) {
    this.name = name;
  }

  process(type: EventType, path: string, zxid: Zxid, acl: readonly ACL[] | null): void {
    this.events.push(`${nameOf(type)} ${path}`);
    this.lastZxid = zxid;
    this.lastAcl = acl;
    this.onEvent();
  }

  /** The events received since the last call. */
  drainEvents(): string[] {
    return this.events.splice(0);
  }

  get lastEventZxid(): Zxid {
    return this.lastZxid;
  }

  get lastEventAcl(): readonly ACL[] | null {
    return this.lastAcl;
  }

  /** Reports show only the name. */
  [inspect.custom](): string {
    return this.name;
  }
}

export const listeners = (...names: string[]): Listener[] => names.map((name) => new Listener(name));

/** The watchers' names, for failure messages. */
export const namesOf = (watchers: Iterable<Watcher>): string[] => [...watchers].map((each) => (each as Listener).name);

/** Searches the manager's fields, because no public method reveals a leaked connection. */
export function expectNoReference(attempt: Attempt, watches: WatchManager, closed: Listener): void {
  const reachable = new Set<object>([watches]);
  for (const holder of reachable) {
    if (holder instanceof Listener || ArrayBuffer.isView(holder)) continue;
    const values: unknown[] = holder instanceof Map || holder instanceof Set ? [...holder] : Object.values(holder);
    for (const value of values) if (typeof value === 'object' && value !== null) reachable.add(value);
  }
  attempt.equal(reachable.has(closed), false, `whether the manager still has a reference to ${closed.name}`);
}

export const EVENT_ZXID = zxid(7n);

const nameOf = (type: EventType): string =>
  Object.entries(EventType).find(([, value]) => value === type)?.[0] ?? String(type);
