/**
 * Loads TypeScript for `npm run lab 15 debug`, in place of tsx. That removes all whitespace, so a statement starts where
 * a preceding `return` ends, and V8 puts the statement's breakpoint on the `return`.
 */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

/** @type {(url: string | undefined) => boolean} */
const isTypeScript = (url) => /^file:.*\.ts(\?|$)/.test(url ?? '');

/** @type {import('node:module').ResolveHookSync} */
function resolve(specifier, context, nextResolve) {
  const isSource = specifier.startsWith('.') && isTypeScript(context.parentURL);
  return nextResolve(isSource ? specifier.replace(/\.js$/, '.ts') : specifier, context);
}

/** @type {import('node:module').LoadHookSync} */
function load(url, context, nextLoad) {
  if (!isTypeScript(url)) return nextLoad(url, context);
  const sourcefile = fileURLToPath(url);
  const options = { sourcefile, loader: 'ts', target: 'node26', sourcemap: 'inline' };
  return {
    format: 'module',
    source: transformSync(readFileSync(sourcefile, 'utf8'), options).code,
    shortCircuit: true,
  };
}

registerHooks({ resolve, load });
