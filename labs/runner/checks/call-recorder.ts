/**
 * Writes down what is done to an object: every call of a method, with its arguments, before it is made. So a report can
 * say what was called, and nobody has to write it a second time.
 */
import { formatValue } from '../report/format-value.js';

/** Is told of a call before it is made. @returns what is to be called when it has come back */
export type CallListener = (call: string) => () => void;

/** The object, with every call of its methods noted as `name.method(arguments)`. Reading a getter is noted as well. */
export function recordCalls<T extends object>(name: string, target: T, onCall: CallListener): T {
  return new Proxy(target, {
    // The object itself is `this`, and not the proxy: private fields (#x) know only the object.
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

/** The function, with every call noted as `name(arguments)`. */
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
