/** Collects the system properties that Apache's start scripts would give the JVM, from the environment and java.env. */
import { readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type { Log } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  CLIENT_FLAG_VARIABLES,
  type Environment,
  isZooKeeperProperty,
  JAVA_FLAG_VARIABLES,
  type JvmProperties,
  type JvmProperty,
  NO_AUTOCREATE_VARIABLE,
  readJvmProperties,
  SERVER_FLAG_VARIABLES,
} from '#07-standalone-startup/config/jvm-flags.js';
import {
  type EnvScript,
  envScriptPaths,
  isDebianLayout,
  readEnvScript,
  withScriptVariables,
} from '#commands/jvm-environment/env-scripts.node.js';
import { checkLostSettings } from '#commands/jvm-environment/lost-settings.js';
import {
  findShells,
  type Shells,
  type SourcedScript,
  sourceScripts,
} from '#commands/jvm-environment/source-scripts.node.js';

export interface JvmEnvironment {
  readonly environment: Environment;
  readonly program: 'server' | 'client';
  /** The directory of zoo.cfg, used unless ZOOCFGDIR is set. Null if there is none. */
  readonly configDir: string | null;
  /** The names of the properties that are set explicitly, and so override these. */
  readonly overridden: readonly string[];
  /** Default: those that are installed. */
  readonly shells?: Shells;
  /** Receives the file mode mask that the scripts leave, with which an operator keeps the data files private. */
  readonly setUmask?: (octal: string) => void;
}

/** Debian's service passes JAVA_OPTS to the JVM. Elsewhere, that variable is meant for other programs. */
const DEBIAN_FLAG_VARIABLES = ['JAVA_OPTS', ...SERVER_FLAG_VARIABLES];
const RESULT_VARIABLES = [
  ...DEBIAN_FLAG_VARIABLES,
  ...CLIENT_FLAG_VARIABLES,
  ...JAVA_FLAG_VARIABLES,
  NO_AUTOCREATE_VARIABLE,
  'ZOOCFGDIR',
];
const BYPASSES_ACLS = /skipACL|\.super/;

/** @throws {ConfigError} as `loadJvmProperties` does */
export function loadServerJvmProperties(
  {
    configFile,
    ...options
  }: Pick<JvmEnvironment, 'environment' | 'overridden' | 'setUmask'> & { readonly configFile: string | null },
  log: Pick<Log, 'warn'>,
): JvmProperties {
  return loadJvmProperties({ ...options, program: 'server', configDir: configFile && dirname(configFile) }, log);
}

/** @throws {ConfigError} if a script or an options file fails in a way that may lose a security setting */
export function loadJvmProperties(options: JvmEnvironment, log: Pick<Log, 'warn'>): JvmProperties {
  const { environment, program, configDir, overridden } = options;
  const dir = environment.ZOOCFGDIR || configDir;
  const server = dir !== null && isDebianLayout(dir) ? DEBIAN_FLAG_VARIABLES : SERVER_FLAG_VARIABLES;
  const [own, others] = program === 'server' ? [server, CLIENT_FLAG_VARIABLES] : [CLIENT_FLAG_VARIABLES, server];
  const results = dir === null ? [] : runEnvScripts(resolve(dir), options, log);
  const final = results.at(-1)?.variables ?? environment;
  const properties = new Map<string, JvmProperty>();
  for (const [name, { value, source }] of readJvmProperties(final, own, readOptionsFile)) {
    const setter = results.findLast(
      ({ variables }, i) => (variables[source] ?? '') !== ((results[i - 1]?.variables ?? environment)[source] ?? ''),
    );
    properties.set(name, { value, source: setter ? `${source} in ${setter.script.name}` : source });
  }
  // A script that overwrites a variable to set the heap size must not turn off a login that the environment requires.
  for (const [name, property] of readJvmProperties(environment, own, readOptionsFile)) {
    if (properties.has(name)) continue;
    const isKept = !BYPASSES_ACLS.test(name);
    if (isKept) properties.set(name, property);
    if (!isZooKeeperProperty(name)) continue;
    const outcome = isKept ? 'still applies, unlike in Apache ZooKeeper' : 'has no effect';
    log.warn(`a script in ${dir} overwrites ${property.source}; the -D${name} that it held ${outcome}`);
  }
  const forOtherProgram = readJvmProperties(final, others);
  const isDelivered = (name: string): boolean =>
    overridden.includes(name) ||
    (properties.has(name) ? properties.get(name)?.value !== '' : forOtherProgram.has(name));
  for (const { script, errors } of results) checkLostSettings(script, errors, isDelivered, log);
  // A container's environment often keeps the quotes that a shell would remove, and they hide the first flag.
  for (const name of own) {
    if (final[name] === environment[name]) checkLostSettings({ name, text: final[name] ?? '' }, '', isDelivered, log);
  }
  const umask = results.at(-1)?.umask;
  if (umask) options.setUmask?.(umask);
  return properties;
}

function runEnvScripts(dir: string, options: JvmEnvironment, log: Pick<Log, 'warn'>): SourcedScript[] {
  const { program, shells = findShells(options.environment) } = options;
  const environment = withScriptVariables(options.environment, dir);
  const bin = environment.ZOOBINDIR;
  const command = program === 'server' ? [`${bin}/zkServer.sh`, 'start'] : [`${bin}/zkCli.sh`];
  const read = (path: string): EnvScript | null => {
    try {
      return readEnvScript(path);
    } catch (error) {
      // The shell's user often may not read the server's files.
      if (program === 'server' || !(error instanceof ConfigError)) throw error;
      log.warn(error.message);
      return null;
    }
  };
  const run = (paths: readonly string[]): SourcedScript[] =>
    sourceScripts(
      paths.flatMap((path) => read(path) ?? []),
      { environment, names: RESULT_VARIABLES, command, shells },
    );
  const results = run(envScriptPaths(dir));
  // zookeeper-env.sh can name another directory for java.env.
  const i = results.findIndex(({ script }) => basename(script.name) === 'zookeeper-env.sh');
  const movedDir = results[i]?.variables.ZOOCFGDIR;
  const isMoved = movedDir && movedDir !== (results[i - 1]?.variables.ZOOCFGDIR ?? dir);
  return isMoved ? run(envScriptPaths(dir, movedDir)) : results;
}

function readOptionsFile(path: string, variable: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigError(
      `${variable}: cannot read the options file ${path} (${code}); make it readable or remove the flag`,
    );
  }
}
