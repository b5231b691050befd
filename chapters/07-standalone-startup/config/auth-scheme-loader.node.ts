/** Loads custom authentication schemes, whether passed in by an embedding program or named in zoo.cfg. */
import { pathToFileURL } from 'node:url';
import type { World } from '#00-introduction/world.js';
import type { AuthProvider } from '#03-acl/auth-providers.js';
import { type AuthScheme, createCustomProvider, validateAuthScheme } from '#03-acl/schemes/auth-scheme.js';
import { readAuthProviderConfig } from '#07-standalone-startup/config/auth-provider-config.js';
import { type ConfigSources, readConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { printable } from '#runtime/printable.js';

/**
 * @param embeddedSchemes the schemes passed in by the embedding program
 * @throws {ConfigError} (as a rejection) if a module cannot be loaded or does not export a valid scheme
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
    if (schemesByName.has(name)) throw new ConfigError(`${source}: scheme ${name} is already registered`);
    schemesByName.set(name, scheme as AuthScheme);
  };
  for (const scheme of embeddedSchemes) add(scheme, 'authSchemes');
  for (const entry of readAuthProviderConfig(readConfigEntries(sources)).modules) {
    add(
      await importDefault(entry),
      `${entry.label} is ${quoteValue(entry.value)}, but its default export is not a valid scheme`,
    );
  }
  return [...schemesByName.values()].map((scheme) => createCustomProvider(scheme, world));
}

async function importDefault({ label, value }: ConfigEntry): Promise<unknown> {
  const path = absolutePath(value);
  try {
    return ((await import(pathToFileURL(path).href)) as { default?: unknown }).default;
  } catch (error) {
    const hint = error instanceof SyntaxError ? `; run node --check ${path} to locate the error` : '';
    throw new ConfigError(printable(`${label} is ${quoteValue(value)}, but ${path} cannot be loaded: ${error}${hint}`));
  }
}
