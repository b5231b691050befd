/**
 * Normalizes the parameter names in generated code. It evaluates the code with symbolic values and prints the calls
 * that it makes.
 *
 *     (to, each) => to.writeVector(each, writeInt)    becomes    (a, value) => a.writeVector(value, writeInt)
 */

const CODE = Symbol('code');
type Named = ((...args: unknown[]) => unknown) & { readonly [CODE]: string };

/** @param code an expression; it is returned unchanged if it cannot be evaluated */
export function canonical(code: string): string {
  const [, call = code, brand = ''] = /^(.*?)( as \w+)?$/s.exec(code) ?? [];
  const scope = new Proxy(
    {},
    { has: () => true, get: (_, name) => (typeof name === 'string' ? named(name) : undefined) },
  );
  try {
    return codeOf(new Function('scope', `with (scope) { return ${call}; }`)(scope)) + brand;
  } catch {
    return code;
  }
}

/** Creates a symbolic value that represents a piece of code. */
function named(code: string): Named {
  return new Proxy(() => {}, {
    get: (_, name) => (name === CODE ? code : named(`${code}.${String(name)}`)),
    apply: (_, __, args: unknown[]) => named(`${code}(${args.map(codeOf).join(', ')})`),
  }) as unknown as Named;
}

function codeOf(value: unknown): string {
  if (typeof value !== 'function') return String(value);
  const code = (value as Named)[CODE];
  if (code !== undefined) return code;
  const parameters = ['a', 'value'].slice(0, value.length);
  return `(${parameters.join(', ')}) => ${codeOf(value(...parameters.map(named)))}`;
}
