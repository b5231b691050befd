/**
 * Records each method call on an object, with its arguments, before the call is made. Reports can then list the calls
 * without checks having to describe them.
 */
import { formatValue } from '../report/format-value.js';

/** Invoked before a call. @returns a function to invoke when the call ends */
export type CallListener = (call: string) => () => void;

/** Wraps an object to record each method call as `name.method(arguments)`, and each read of a getter. */
export function recordCalls<T extends object>(name: string, target: T, onCall: CallListener): T {
  return new Proxy(target, {
    // Use the target as `this`, because private fields (#x) are not accessible through a proxy.
    get: (object, key) => {
      const label = `${name}.${String(key)}`;
      const descriptor = Object.getOwnPropertyDescriptor(object, key);
      if (typeof key === 'symbol' || (descriptor !== undefined && typeof descriptor.value !== 'function'))
        return Reflect.get(object, key);
      const value: unknown = isGetter(object, key)
        ? runRecorded(onCall, label, () => Reflect.get(object, key, object))
        : Reflect.get(object, key, object);
      return typeof value === 'function'
        ? recordFunctionCalls(label, value.bind(object) as AnyFunction, onCall)
        : value;
    },
  });
}

/** Wraps a function to record each call as `name(arguments)`. */
export function recordFunctionCalls<F extends AnyFunction>(name: string, fn: F, onCall: CallListener): F {
  return ((...args: Parameters<F>): unknown =>
    runRecorded(onCall, `${name}(${formatArguments(args)})`, () => fn(...args))) as F;
}

function runRecorded<T>(onCall: CallListener, call: string, run: () => T): T {
  const onReturn = onCall(call);
  try {
    return run();
  } finally {
    onReturn();
  }
}

export const formatArguments = (args: readonly unknown[]): string => args.map(formatArgument).join(', ');

type AnyFunction = (...args: never[]) => unknown;

const formatArgument = (value: unknown): string =>
  typeof value === 'function' ? value.name || '() => …' : formatValue(value);

function isGetter(object: object, key: string): boolean {
  for (let owner: object | null = object; owner !== null; owner = Object.getPrototypeOf(owner) as object | null) {
    const property = Object.getOwnPropertyDescriptor(owner, key);
    if (property) return property.get !== undefined;
  }
  return false;
}
