/** Evaluates CommonJS modules from strings. */
import type { Modules } from './library';

export type Require = (specifier: string) => unknown;

type Wrapper = (exports: unknown, require: Require, module: unknown) => void;

declare function importScripts(url: string): void;

// biome-ignore lint/security/noGlobalEval: running the reader's code is the purpose, and `new Function` shifts line numbers
const evaluateGlobally = globalThis.eval;

/** WebKit's stack traces have neither a name nor a line for what `eval` has run. */
const HAS_LINES_IN_EVAL = evaluateGlobally('new Error().stack\n//# sourceURL=probe').includes('probe');

export class ModuleLoader {
  /** What stack traces call the modules that they do not name by path. */
  readonly urls = new Map<string, string>();
  private readonly modules: Modules;
  private readonly cache = new Map<string, { exports: unknown }>();
  private readonly substitutes = new Map<string, () => unknown>();

  constructor(modules: Modules) {
    this.modules = modules;
  }

  has(path: string): boolean {
    return Object.hasOwn(this.modules, path);
  }

  /** Makes every importer of a module get what `load` returns. It must precede the first import. */
  substitute(path: string, load: () => unknown): void {
    this.substitutes.set(path, load);
  }

  require<Exports>(path: string): Exports {
    const substitute = this.substitutes.get(path);
    return (substitute ? substitute() : this.requireOriginal(path)) as Exports;
  }

  /** Ignores a substitute for this module, but not for its imports. */
  requireOriginal(path: string): unknown {
    const code = this.modules[path];
    if (code === undefined) throw new Error(`there is no module ${path}`);
    return this.evaluate(path, code, (specifier) => this.require(resolvePath(path, specifier)));
  }

  /** Evaluates a module once. Stack traces keep its line numbers. */
  evaluate(path: string, code: string, require: Require): unknown {
    const cached = this.cache.get(path);
    if (cached !== undefined) return cached.exports;
    const module = { exports: {} };
    this.cache.set(path, module);
    const script = `(function (exports, require, module) {${code}\n})\n//# sourceURL=${path}`;
    const wrapper: Wrapper = HAS_LINES_IN_EVAL || this.has(path) ? evaluateGlobally(script) : this.load(path, script);
    wrapper(module.exports, require, module);
    return module.exports;
  }

  /** Gives the student's file a URL, and with it line numbers, unless the host's Content-Security-Policy forbids that. */
  private load(path: string, script: string): Wrapper {
    const url = URL.createObjectURL(new Blob([`self.wrapper = ${script}`], { type: 'text/javascript' }));
    this.urls.set(path, url);
    try {
      importScripts(url);
      return Reflect.get(self, 'wrapper');
    } catch {
      return evaluateGlobally(script);
    }
  }
}

const resolvePath = (importer: string, specifier: string): string =>
  decodeURIComponent(new URL(specifier, `file:///${importer}`).pathname.slice(1));
