/** Schemes of one's own, as a program hands them over or zoo.cfg names them. */
import { pathToFileURL } from 'node:url';
import type { World } from '#00-introduction/world.js';
import type { AuthProvider } from '#03-acl/auth-providers.js';
import { type AuthScheme, findWrongScheme, ownProvider } from '#03-acl/auth-scheme.js';
import { authProviderLines } from '#07-standalone-startup/config/auth-provider-config.js';
import { type ConfigSources, readEntries } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, type Entry, quoted } from '#07-standalone-startup/config/config-entry.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { printable } from '#runtime/printable.js';

/**
 * @param given those of the program itself
 * @throws {ConfigError} (as a rejection) one can't be loaded, or is no scheme
 */
export async function loadAuthSchemes(
  sources: ConfigSources,
  world: World,
  given: readonly AuthScheme[] = [],
): Promise<AuthProvider[]> {
  const named = new Map<string, AuthScheme>();
  const add = (scheme: unknown, where: string): void => {
    const wrong = findWrongScheme(scheme);
    if (wrong !== null) throw new ConfigError(`${where}: ${wrong}`);
    const { scheme: name } = scheme as AuthScheme;
    if (named.has(name)) throw new ConfigError(`${where}: there is another scheme ${name} already`);
    named.set(name, scheme as AuthScheme);
  };
  for (const scheme of given) add(scheme, 'authSchemes');
  for (const entry of authProviderLines(readEntries(sources)).modules) {
    add(await defaultExportOf(entry), `${entry.label} is ${quoted(entry.value)}, but its default export is no scheme`);
  }
  return [...named.values()].map((scheme) => ownProvider(scheme, world));
}

async function defaultExportOf({ label, value }: Entry): Promise<unknown> {
  const path = absolutePath(value);
  try {
    return ((await import(pathToFileURL(path).href)) as { default?: unknown }).default;
  } catch (error) {
    const more = error instanceof SyntaxError ? `; node --check ${path} says where` : '';
    throw new ConfigError(printable(`${label} is ${quoted(value)}, but ${path} can't be loaded: ${error}${more}`));
  }
}
