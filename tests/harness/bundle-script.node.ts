/** Bundles chapter code into a single script, for a process or page that cannot import it. */
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

/** A placeholder module ID, under which the source is loaded. */
const ENTRY = fileURLToPath(import.meta.url);

/**
 * @param source a module that imports chapters by their aliases
 * @param platform for `browser`, Node's modules are unavailable and `Buffer` comes from a package, as on the site
 * @returns the bundled script
 */
export async function bundleScript(source: string, platform: 'browser' | 'node'): Promise<string> {
  const { output } = await build({
    input: ENTRY,
    plugins: [{ name: 'source', load: (id) => (id === ENTRY ? source : null) }],
    platform,
    resolve: platform === 'browser' ? { alias: { 'node:buffer': 'buffer/' } } : {},
    output: { format: 'iife', globals: { 'node:buffer': "require('node:buffer')" } },
    write: false,
  });
  return output[0].code;
}
