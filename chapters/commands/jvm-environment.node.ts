/**
 * Collects the system properties that Apache's start scripts would give the JVM, from the environment and java.env.
 *
 * An error in a script is a warning, because `zkServer.sh` goes on after it. Startup fails only if `zkServer.sh` would
 * fail too, or on evidence that an access setting is lost.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import type { Log } from '#00-introduction/world.js';
import { ConfigError, nulCharacterError } from '#07-standalone-startup/config/config-entry.js';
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
import { runEnvScripts } from '#commands/jvm-environment/env-scripts.node.js';
import {
  checkForeground,
  checkScript,
  checkVariable,
  findWeakerSettings,
  RELAXES_SECURITY,
} from '#commands/jvm-environment/lost-settings.js';
import type { SourcedScript, StartOptions } from '#commands/jvm-environment/source-scripts.node.js';

export interface JvmEnvironment extends StartOptions {
  /** The names of the properties that are set explicitly, and so override these. */
  readonly overridden: readonly string[];
  /** Receives the file mode mask that the scripts leave, with which an operator keeps the data files private. */
  readonly setUmask?: (octal: string) => void;
}

/** `zkServer.sh` also leaves these unquoted, so further flags can follow their values. */
const UNQUOTED_VARIABLES = ['ZOO_DATADIR_AUTOCREATE', 'ZK_SERVER_HEAP', 'JMXLOCALONLY', 'JMXPORT', 'JMXAUTH', 'JMXSSL'];
const FLAG_VARIABLES = [...UNQUOTED_VARIABLES, ...SERVER_FLAG_VARIABLES, ...CLIENT_FLAG_VARIABLES, 'JAVA_OPTS'];
const RESULT_VARIABLES = [...FLAG_VARIABLES, ...JAVA_FLAG_VARIABLES, NO_AUTOCREATE_VARIABLE, 'ZOOCFGDIR', 'IFS', 'PWD'];

/** @throws {ConfigError} if `zkServer.sh` would not start either, or an access setting is lost */
export function loadJvmProperties(options: JvmEnvironment, log: Pick<Log, 'warn'>): JvmProperties {
  const { environment, program, configFile, overridden } = options;
  const dir = environment.ZOOCFGDIR || (configFile && dirname(configFile));
  // Debian's service passes JAVA_OPTS to the JVM. Elsewhere, that variable is meant for other programs.
  const server = [...(dir && existsSync(`${dir}/environment`) ? ['JAVA_OPTS'] : []), ...SERVER_FLAG_VARIABLES];
  const [own, others] = program === 'client' ? [CLIENT_FLAG_VARIABLES, server] : [server, CLIENT_FLAG_VARIABLES];
  const [results = [], foreground] = dir ? runEnvScripts(resolve(dir), RESULT_VARIABLES, options, log) : [];
  const { variables = environment, umask } = results.at(-1) ?? {};
  const properties = readProperties(environment, results, own);
  const inherited = readJvmProperties(environment, own, (path) => readOrNull(path) ?? '');
  keepInherited(properties, inherited, log);

  const configKeys = readOrNull(configFile ?? '')?.match(/(?<=^\s*)[\w.]+/gm) ?? [];
  const explicit = [...overridden, ...configKeys].flatMap((key) => [key, `zookeeper.${key}`]);
  const delivery = { properties, explicit, forOtherProgram: readJvmProperties(variables, others), program, log };
  for (const result of results) checkScript(result, delivery);
  for (const name of own) checkVariable(name, variables[name], environment[name], delivery);
  if (foreground) checkForeground(readProperties(environment, foreground, own), delivery);
  if (umask) options.setUmask?.(umask);
  return properties;
}

/** Ignores IFS and reads JAVA_TOOL_OPTIONS even if it is unexported, unless `zkServer.sh` would then be stricter. */
function readProperties(initial: Environment, results: SourcedScript[], own: string[]): Map<string, JvmProperty> {
  const { variables = initial, unexported = [] } = results.at(-1) ?? {};
  const { IFS = '', PWD = '' } = results.at(-1)?.variables ?? {};
  const passed = [...UNQUOTED_VARIABLES, ...own];
  const forJava = { ...variables };
  for (const name of JAVA_FLAG_VARIABLES) if (unexported.includes(name)) forJava[name] = '';
  // A separator that no flag follows stays, because Java would not have started if Bash had split there.
  const separators = new RegExp(`[${IFS.replace(/\W/g, '\\$&')}]+(?=\\s*([-@]|$))`, 'g');
  for (const name of passed) forJava[name] = variables[name]?.replace(separators, ' ');
  // Java starts in the directory in which the scripts end.
  const locate = (path: string): string => [resolve(PWD, path), path].find(existsSync) ?? path;
  const apache = readJvmProperties(forJava, passed, (path, source) => readOptionsFile(locate(path), source));
  const lenient = readJvmProperties(variables, own, (path) => readOrNull(locate(path)) ?? '');
  const properties = new Map<string, JvmProperty>();
  for (const [name, { value, source }] of findWeakerSettings(lenient, apache).length > 0 ? apache : lenient) {
    const setter = results.findLast(
      ({ variables }, i) => (variables[source] ?? '') !== ((results[i - 1]?.variables ?? initial)[source] ?? ''),
    );
    properties.set(name, { value, source: setter ? `${source} in ${setter.script.name}` : source });
  }
  return properties;
}

/** A script that overwrites a variable to set the heap size must not turn off a login that the environment requires. */
function keepInherited(properties: Map<string, JvmProperty>, inherited: JvmProperties, log: Pick<Log, 'warn'>): void {
  for (const [name, property] of inherited) {
    if (properties.has(name)) continue;
    const isKept = !RELAXES_SECURITY.test(`${name}=${property.value}`);
    if (isKept) properties.set(name, property);
    const outcome = isKept ? 'still applies, unlike in Apache ZooKeeper' : 'has no effect';
    if (isZooKeeperProperty(name)) log.warn(`a script overwrites ${property.source}; its -D${name} ${outcome}`);
  }
}

/** @throws {ConfigError} if the flags in the file would be lost */
function readOptionsFile(path: string, variable: string): string {
  const text = readOrNull(path);
  if (text?.includes('\0')) throw nulCharacterError(`${variable}: the options file ${path}`);
  if (text !== null && !/^\s*@/m.test(text)) return text;
  const need = text === null ? 'exist and be readable' : 'not name another with @';
  throw new ConfigError(`${variable}: the options file ${path} must ${need}; correct it or remove the flag`);
}

function readOrNull(path: string): string | null {
  try {
    return legacyHookDecode(readFileSync(path));
  } catch {
    return null;
  }
}
