/**
 * A proxy that replaces some members of an object. All others are forwarded, so the proxy and the original share their
 * state.
 */
export function withOverrides<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(target, {
    get(_, key) {
      if (key in overrides) return Reflect.get(overrides, key);
      const value = Reflect.get(target, key, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

// biome-ignore lint/suspicious/noExplicitAny: a method with any parameters
type Method = (...parameters: any[]) => unknown;

/**
 * Wraps a method of the object itself, so that the object's own calls are wrapped too.
 * @param wrapper gets a function that makes the original call, and then the arguments
 */
export function intercept<K extends string, T extends Record<K, Method>>(
  target: T,
  name: K,
  wrapper: (call: () => ReturnType<T[K]>, ...parameters: Parameters<T[K]>) => ReturnType<T[K]>,
): void {
  const original = target[name];
  const wrapped = (...parameters: Parameters<T[K]>): unknown =>
    wrapper(() => original.apply(target, parameters) as ReturnType<T[K]>, ...parameters);
  Object.assign(target, { [name]: wrapped });
}
