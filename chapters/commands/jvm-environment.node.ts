/** Builds the environment that Apache's start scripts would give the JVM: this process's, plus what java.env assigns. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Log } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { readEnvFile, UNKNOWN } from '#07-standalone-startup/config/env-file.js';
import {
  type Environment,
  isZooKeeperProperty,
  type JvmProperties,
  readJvmProperties,
  SERVER_FLAG_VARIABLES,
} from '#07-standalone-startup/config/jvm-flags.js';

const DEBIAN_ENV_FILE = 'environment';
/** In the order in which the start scripts source them. */
const ENV_FILES = [DEBIAN_ENV_FILE, 'zookeeper-env.sh', 'java.env'];
const SECURITY_PROPERTY = /auth|sasl(?!\.client\.username)|ssl|secure|https|audit\.(enable|impl)|fips/i;

export interface JvmEnvironment {
  readonly environment: Environment;
  /** The variables that the start script passes to the JVM. */
  readonly variables: readonly string[];
  /** The directory of zoo.cfg, used unless ZOOCFGDIR is set. Null if there is none. */
  readonly configDir: string | null;
  /** The names of the properties that are set explicitly, and so override these. */
  readonly overridden: readonly string[];
}

/** @throws {ConfigError} as `loadJvmProperties` does */
export function loadServerJvmProperties(
  {
    environment,
    configFile,
    overridden,
  }: Pick<JvmEnvironment, 'environment' | 'overridden'> & { readonly configFile: string | null },
  log: Pick<Log, 'warn'>,
): JvmProperties {
  const configDir = environment.ZOOCFGDIR || (configFile === null ? null : dirname(configFile));
  // Debian's service passes JAVA_OPTS to the JVM. Elsewhere, that variable is meant for other programs.
  const isDebian = configDir !== null && existsSync(join(configDir, DEBIAN_ENV_FILE));
  const variables = isDebian ? ['JAVA_OPTS', ...SERVER_FLAG_VARIABLES] : SERVER_FLAG_VARIABLES;
  return loadJvmProperties({ environment, variables, configDir, overridden }, log);
}

/** @throws {ConfigError} if a file sets a security property to a value that only a shell could compute */
export function loadJvmProperties(
  { environment, variables, configDir, overridden }: JvmEnvironment,
  log: Pick<Log, 'warn'>,
): JvmProperties {
  const inherited = readJvmProperties(environment, variables);
  const dir = environment.ZOOCFGDIR || configDir;
  if (dir === null) return inherited;
  let current: Environment = { ...environment, ZOOCFGDIR: dir };
  const sources = new Map<string, string>();
  for (const name of ENV_FILES.map((file) => join(dir, file))) {
    const { environment: next, warnings } = readEnvFile({ name, text: readIfPresent(name, log) }, current);
    for (const warning of warnings) log.warn(warning);
    for (const key of Object.keys(next)) if (next[key] !== current[key]) sources.set(key, `${key} in ${name}`);
    current = next;
  }
  for (const variable of variables) {
    if (!current[variable]?.split(/\s+/).some((word) => word.startsWith(UNKNOWN))) continue;
    log.warn(
      `${sources.get(variable)} takes flags from a command, which is not run; write out those that set ZooKeeper properties`,
    );
  }
  const properties = new Map(inherited);
  for (const [name, { value, source: variable }] of readJvmProperties(current, variables)) {
    const source = sources.get(variable) ?? variable;
    if (!`${name}${value}`.includes(UNKNOWN)) properties.set(name, { value, source });
    else if (isZooKeeperProperty(name) && !inherited.has(name) && !overridden.includes(name)) {
      const problem = `${source}: -D${name.replaceAll(UNKNOWN, '')} depends on a command or a condition, which only a shell can evaluate; write its value there, or pass it as a -D option`;
      if (SECURITY_PROPERTY.test(name)) throw new ConfigError(problem);
      log.warn(problem);
    }
  }
  return properties;
}

function readIfPresent(path: string, log: Pick<Log, 'warn'>): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR')
      log.warn(`cannot read ${path} (${code}), so its JVM flags have no effect`);
    return '';
  }
}
