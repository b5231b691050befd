/**
 * The determinism guard, which makes the real clock, timers and random numbers throw inside a simulation, so that a
 * seed always reproduces the same run.
 *
 * The guard is active while an event and the promise callbacks that it triggers are running. It covers `Date.now`, `new
 * Date()` and `Date()` without arguments, `performance.now`, `Math.random`, `setTimeout`, `setInterval`,
 * `setImmediate`, `crypto.getRandomValues` and `crypto.randomUUID`. It allows `new Date(ms)`, `queueMicrotask` and
 * clearing a timer.
 *
 * It cannot cover references to these functions that were captured before the first run, Node modules such as
 * `node:crypto`, `node:timers` and `node:fs`, or `process`. A lint rule restricts those to `*.node.ts` files.
 *
 * Between events the guard is inactive, because other code shares the event loop (a test runner has its own timers).
 * In a browser, however, it stays active until the next event, so an unrelated task that runs before then is guarded too.
 */

/** Thrown when simulated code calls a nondeterministic function. */
export class NondeterminismError extends Error {
  override readonly name = 'NondeterminismError';
}

export interface DeterminismGuard {
  /** Makes the guarded functions throw until `leave`. */
  enter(): void;
  /** Does nothing if this guard is inactive. Other guards may still be active. */
  leave(): void;
  /** Restores the original functions, unless another guard is still installed. */
  remove(): void;
}

/** Makes the guarded functions throw `NondeterminismError` until the returned function is called. */
export function forbidNondeterminism(): () => void {
  const guard = guardDeterminism();
  guard.enter();
  return () => {
    guard.leave();
    guard.remove();
  };
}

/** Installs an inactive guard. `enter` and `leave` only update a counter, so the cost per event is negligible. */
export function guardDeterminism(): DeterminismGuard {
  if (guardCount++ === 0) restore = replaceFunctions();
  let removed = false;
  let isActive = false;
  return {
    enter: () => {
      if (!isActive) depth++;
      isActive = true;
    },
    leave: () => {
      if (isActive) depth--;
      isActive = false;
    },
    remove: () => {
      if (removed) return;
      removed = true;
      if (--guardCount === 0) restore();
    },
  };
}

let guardCount = 0;
let depth = 0;
let restore = (): void => {};

const USE_CLOCK = 'use world.clock.wallMs() or world.clock.monotonicMs()';
const USE_SCHEDULE = 'use world.clock.schedule() or world.clock.atEndOfTurn()';
const USE_RANDOM = 'use world.random.integer()';

function replaceFunctions(): () => void {
  const restores = [
    replaceFunction(Date, 'now', 'Date.now()', USE_CLOCK),
    replaceFunction(globalThis.performance, 'now', 'performance.now()', USE_CLOCK),
    replaceFunction(Math, 'random', 'Math.random()', USE_RANDOM),
    replaceFunction(globalThis, 'setTimeout', 'setTimeout()', USE_SCHEDULE),
    replaceFunction(globalThis, 'setInterval', 'setInterval()', USE_SCHEDULE),
    replaceFunction(globalThis, 'setImmediate', 'setImmediate()', USE_SCHEDULE),
    replaceFunction(globalThis.crypto, 'getRandomValues', 'crypto.getRandomValues()', USE_RANDOM),
    replaceFunction(globalThis.crypto, 'randomUUID', 'crypto.randomUUID()', USE_RANDOM),
    replaceDate(),
  ];
  return () => {
    for (const undo of restores.reverse()) undo();
  };
}

function throwIfGuarded(description: string, hint: string): void {
  if (depth > 0) {
    throw new NondeterminismError(`${description} in a simulated run is nondeterministic: ${hint}`);
  }
}

/** Does nothing if `owner` or the function does not exist. Browsers have no `setImmediate`, for example. */
function replaceFunction(owner: object | undefined, name: string, description: string, hint: string): () => void {
  const original: unknown = owner === undefined ? undefined : Reflect.get(owner, name);
  if (owner === undefined || typeof original !== 'function') return () => {};
  const guarded = new Proxy(original, {
    apply: (target, self, args) => {
      throwIfGuarded(description, hint);
      return Reflect.apply(target, self, args);
    },
  });
  return replaceProperty(owner, name, guarded);
}

/** `new Date(1234)` is deterministic, so it is allowed. */
function replaceDate(): () => void {
  const guarded: DateConstructor = new Proxy(Date, {
    apply: (target, self, args) => {
      throwIfGuarded('Date()', USE_CLOCK);
      return Reflect.apply(target, self, args);
    },
    construct: (target, args, newTarget) => {
      if (args.length === 0) throwIfGuarded('new Date()', USE_CLOCK);
      return Reflect.construct(target, args, newTarget === guarded ? target : newTarget);
    },
  });
  return replaceProperty(globalThis, 'Date', guarded);
}

/**
 * Returns a function that undoes the replacement. An inherited property is shadowed, and the undo deletes the shadow.
 */
function replaceProperty(owner: object, name: string, value: unknown): () => void {
  const originalDescriptor = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, {
    value,
    writable: true,
    configurable: true,
    enumerable: originalDescriptor?.enumerable ?? false,
  });
  return () => {
    if (Reflect.get(owner, name) !== value) return;
    if (originalDescriptor === undefined) Reflect.deleteProperty(owner, name);
    else Object.defineProperty(owner, name, originalDescriptor);
  };
}
