/** Schemes of one's own, as a program hands them over or zoo.cfg names them. */
import { pathToFileURL } from 'node:url';
import type { World } from '#00-introduction/world.js';
import type { AuthProvider } from '#03-acl/auth-providers.js';
import { type AuthScheme, createCustomProvider, validateAuthScheme } from '#03-acl/auth-scheme.js';
import { readAuthProviderConfig } from '#07-standalone-startup/config/auth-provider-config.js';
import { type ConfigSources, readConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { printable } from '#runtime/printable.js';

/**
 * @param embeddedSchemes those of the program itself
 * @throws {ConfigError} (as a rejection) one can't be loaded, or is no scheme
 */
export async function loadAuthSchemes(
  sources: ConfigSources,
  world: World,
  embeddedSchemes: readonly AuthScheme[] = [],
): Promise<AuthProvider[]> {
  const schemesByName = new Map<string, AuthScheme>();
  const add = (scheme: unknown, source: string): void => {
    const problem = validateAuthScheme(scheme);
    if (problem !== null) throw new ConfigError(`${source}: ${problem}`);
    const { scheme: name } = scheme as AuthScheme;
    if (schemesByName.has(name)) throw new ConfigError(`${source}: there is another scheme ${name} already`);
    schemesByName.set(name, scheme as AuthScheme);
  };
  for (const scheme of embeddedSchemes) add(scheme, 'authSchemes');
  for (const entry of readAuthProviderConfig(readConfigEntries(sources)).modules) {
    add(
      await importDefault(entry),
      `${entry.label} is ${quoteValue(entry.value)}, but its default export is no scheme`,
    );
  }
  return [...schemesByName.values()].map((scheme) => createCustomProvider(scheme, world));
}

async function importDefault({ label, value }: ConfigEntry): Promise<unknown> {
  const path = absolutePath(value);
  try {
    return ((await import(pathToFileURL(path).href)) as { default?: unknown }).default;
  } catch (error) {
    const hint = error instanceof SyntaxError ? `; node --check ${path} says where` : '';
    throw new ConfigError(printable(`${label} is ${quoteValue(value)}, but ${path} can't be loaded: ${error}${hint}`));
  }
}
