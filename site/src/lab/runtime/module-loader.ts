/** Evaluates CommonJS modules from strings. */
import type { Modules } from './library';

export type Require = (specifier: string) => unknown;

export class ModuleLoader {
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

  /** Evaluates a module once. Stack traces name it by its path, and keep its line numbers. */
  evaluate(path: string, code: string, require: Require): unknown {
    const cached = this.cache.get(path);
    if (cached !== undefined) return cached.exports;
    const module = { exports: {} };
    this.cache.set(path, module);
    // biome-ignore lint/security/noGlobalEval: running the reader's code is the purpose, and `new Function` shifts line numbers
    const evaluateGlobally = globalThis.eval;
    evaluateGlobally(`(function (exports, require, module) {${code}\n})\n//# sourceURL=${path}`)(
      module.exports,
      require,
      module,
    );
    return module.exports;
  }
}

const resolvePath = (importer: string, specifier: string): string =>
  decodeURIComponent(new URL(specifier, `file:///${importer}`).pathname.slice(1));
