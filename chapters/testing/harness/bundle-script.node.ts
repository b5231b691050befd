/** Code of the chapters in one piece, for a process or a page that can't import it. */
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

/** In whose place the source is put. */
const ENTRY = fileURLToPath(import.meta.url);

/**
 * @param source a module; it imports chapters by their names
 * @param platform in a browser there is nothing of Node, and `Buffer` comes from a package, as on the site
 * @returns a script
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
