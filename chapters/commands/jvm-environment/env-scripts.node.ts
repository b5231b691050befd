/** Finds the scripts that Apache's `zkEnv.sh` and Debian's service source, and runs them with the same arguments. */
import { existsSync, lstatSync, readFileSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import type { Log } from '#00-introduction/world.js';
import { nulCharacterError } from '#07-standalone-startup/config/config-entry.js';
import type { Environment } from '#07-standalone-startup/config/jvm-flags.js';
import { withoutComments } from '#commands/jvm-environment/lost-settings.js';
import {
  type EnvScript,
  type SourcedScript,
  type StartOptions,
  sourceScripts,
} from '#commands/jvm-environment/source-scripts.node.js';

/** Matches a script that uses its arguments, or passes them on to another file. */
const SEES_ARGUMENTS = /\$\{?[1-9@*#]|\$\{!|BASH_ARG|(^|[\s;&|(])(\.|source|eval|getopts)\s|\bfor \w+\s*(;|do\b)/;
const SEES_INSTALLATION = /\$\{?(0|ZOOBIN|ZOOKEEPER_PREFIX|BASH_SOURCE\[-?[1-9])/;

/** @returns the results for `zkServer.sh start`, and for `start-foreground` if they may differ */
export function runEnvScripts(
  dir: string,
  names: string[],
  options: StartOptions,
  log: Pick<Log, 'warn'>,
): SourcedScript[][] {
  const { program, configFile } = options;
  const environment = withScriptVariables(options.environment, dir);
  let javaEnvDir = dir;
  const source = (args: readonly string[]): SourcedScript[] => {
    const scripts = envScriptPaths(dir, javaEnvDir).flatMap((path) => readEnvScript(path) ?? []);
    const garbled = scripts.find(({ text, obstacle }) => obstacle === undefined && text.includes('\0'));
    if (garbled !== undefined) throw nulCharacterError(garbled.name);
    return scripts.length === 0 ? [] : sourceScripts(scripts, { ...options, environment, names, args });
  };
  const run = (args: readonly string[]): SourcedScript[] => {
    const [triedDir, hadJavaEnv] = [javaEnvDir, existsSync(`${javaEnvDir}/java.env`)];
    const results = source(args);
    // zookeeper-env.sh can create java.env, or name another directory for it.
    const i = results.findIndex(({ script }) => basename(script.name) === 'zookeeper-env.sh');
    const { ZOOCFGDIR: named, PWD = '' } = results[i]?.variables ?? {};
    javaEnvDir = named && named !== (results[i - 1]?.variables.ZOOCFGDIR ?? dir) ? resolve(PWD, named) : dir;
    return javaEnvDir !== triedDir || (!hadJavaEnv && existsSync(`${javaEnvDir}/java.env`)) ? source(args) : results;
  };
  const start = run(program === 'client' ? [] : ['start']);
  const code = withoutComments(start.map(({ script }) => script.text).join('\n'));
  if (SEES_INSTALLATION.test(code) && !options.environment.ZOOBINDIR && !existsSync(`${dir}/../bin/zkEnv.sh`)) {
    log.warn(`a script in ${dir} may miss files in Apache's installation; set ZOOBINDIR to its bin directory`);
  }
  if (/^[^ ]+$/.test(start.at(-1)?.variables.IFS ?? '')) {
    log.warn(`a script in ${dir} removes the space from IFS, but a space still ends a flag; restore IFS`);
  }
  if (program !== 'server' || !SEES_ARGUMENTS.test(code)) return [start];
  try {
    return [start, run(['start-foreground', configFile ?? 'zoo.cfg'])];
  } catch {
    // A script may allow only `start`, or only one run.
    return [start];
  }
}

/** In the order in which they are sourced. */
function envScriptPaths(dir: string, javaEnvDir: string): string[] {
  const debian = join(dir, 'environment');
  const isPackaged = existsSync(debian) && basename(dirname(dir)) === 'zookeeper';
  const defaults = isPackaged ? [resolve(dir, '../../default/zookeeper')] : [];
  return [debian, ...defaults, join(dir, 'zookeeper-env.sh'), resolve(javaEnvDir, 'java.env')];
}

/** Adds the variables that Apache's scripts define, for an installation whose conf directory is `dir`. */
function withScriptVariables(environment: Environment, dir: string): Environment {
  const sibling = resolve(dir, '../bin');
  // A path such as $ZOOBINDIR/../conf resolves only through a directory that exists.
  const bin = environment.ZOOBINDIR || (existsSync(sibling) ? sibling : dir);
  const prefix = existsSync(environment.ZOOKEEPER_PREFIX ?? '') ? environment.ZOOKEEPER_PREFIX : `${bin}/..`;
  // Bash defines HOSTNAME, but sh does not.
  return {
    HOSTNAME: hostname(),
    ...environment,
    ZOOKEEPER_PREFIX: prefix,
    ZOOBIN: bin,
    ZOOBINDIR: bin,
    ZOOCFGDIR: dir,
  };
}

/** @returns null if there is no such file */
function readEnvScript(name: string): EnvScript | null {
  let owner: number | undefined;
  try {
    owner = lstatSync(name).uid;
    if (!statSync(name).isFile()) return null;
    const bytes = readFileSync(name);
    const text = legacyHookDecode(bytes).replace(/\r(?=\n|$)/g, '');
    if (!isFromStranger(dirname(name), owner)) return { name, text, isVerbatim: text === bytes.toString() };
    return { name, text, obstacle: 'another user of a shared directory owns it; give zoo.cfg a directory of its own' };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A dangling link, as to a secret that is not mounted, does not count as absent.
    if (owner === undefined && (code === 'ENOENT' || code === 'ENOTDIR')) return null;
    return { name, text: '', obstacle: `${code} when reading it; make it readable or remove it` };
  }
}

const STICKY_AND_WORLD_WRITABLE = 0o1002;

/** In a directory such as /tmp, any user can put a script next to zoo.cfg. */
function isFromStranger(dir: string, owner: number): boolean {
  const { mode, uid } = statSync(dir);
  const isShared = (mode & STICKY_AND_WORLD_WRITABLE) === STICKY_AND_WORLD_WRITABLE;
  return isShared && ![0, uid, process.geteuid?.()].includes(owner);
}
