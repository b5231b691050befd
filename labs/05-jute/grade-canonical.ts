/**
 * Normalizes the parameter names in generated code. It evaluates the code with symbolic values and prints the calls
 * that it makes.
 *
 *     (to, each) => to.writeVector(each, writeInt)    becomes    (a, value) => a.writeVector(value, writeInt)
 */

const CODE = Symbol('code');
type Symbolic = ((...args: unknown[]) => unknown) & { readonly [CODE]: string };

/** @param code an expression; it is returned unchanged if it cannot be evaluated */
export function canonical(code: string): string {
  const [, call = code, brand = ''] = /^(.*?)( as \w+)?$/s.exec(code) ?? [];
  const scope = new Proxy(
    {},
    { has: () => true, get: (_, name) => (typeof name === 'string' ? symbolic(name) : undefined) },
  );
  try {
    return codeOf(new Function('scope', `with (scope) { return ${call}; }`)(scope)) + brand;
  } catch {
    return code;
  }
}

/** Creates a symbolic value that represents a piece of code. */
function symbolic(code: string): Symbolic {
  return new Proxy(() => {}, {
    get: (_, name) => (name === CODE ? code : symbolic(`${code}.${String(name)}`)),
    apply: (_, __, args: unknown[]) => symbolic(`${code}(${args.map(codeOf).join(', ')})`),
  }) as unknown as Symbolic;
}

function codeOf(value: unknown): string {
  if (typeof value !== 'function') return String(value);
  const code = (value as Symbolic)[CODE];
  if (code !== undefined) return code;
  const parameters = ['a', 'value'].slice(0, value.length);
  return `(${parameters.join(', ')}) => ${codeOf(value(...parameters.map(symbolic)))}`;
}
