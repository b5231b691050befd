/**
 * Sources scripts in one Bash process, as Apache's `zkEnv.sh` does, and returns the variables that they set.
 *
 * Without Bash, plain assignments are read directly, because `sh` lacks `+=`. Other scripts go to `sh`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, delimiter, isAbsolute, join } from 'node:path';
import type { ConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { readEnvFile } from '#07-standalone-startup/config/env-file.js';
import type { Environment } from '#07-standalone-startup/config/jvm-flags.js';
import { printable } from '#runtime/printable.js';

export interface EnvScript extends ConfigFile {
  /** Whether `text` is the same as the file, which Bash can then source itself. */
  readonly isVerbatim?: boolean;
  /** Why the script is not run. */
  readonly obstacle?: string;
}

/** The paths of the shells that the system has. */
export interface Shells {
  readonly bash?: string | undefined;
  readonly sh?: string | undefined;
}

export interface StartOptions {
  readonly environment: Environment;
  /** `files` reads a server's properties without starting one. */
  readonly program: 'server' | 'files' | 'client';
  /** The path of zoo.cfg, next to which the scripts are unless ZOOCFGDIR is set. Null if there is none. */
  readonly configFile: string | null;
  /** Default: those that are installed. */
  readonly shells?: Shells;
}

interface SourceOptions extends StartOptions {
  /** The variables to return, whether they are exported or not. */
  readonly names: readonly string[];
  /** The start script's arguments, which the scripts see as `$1` and so on. */
  readonly args: readonly string[];
}

export interface SourcedScript {
  readonly script: EnvScript;
  /** A one-line summary of what went wrong; empty if nothing did. */
  readonly errors: string;
  /** Whether an error kept some of its lines from running. */
  readonly isIncomplete: boolean;
  /** The variables after the script has run. */
  readonly variables: Environment;
  /** The file mode mask after it has run, in octal; absent if no shell ran it. */
  readonly umask?: string;
  /** Those of the variables that a program would not inherit. */
  readonly unexported?: readonly string[];
}

/** How long to wait for a background job that keeps the shell's output open. */
const TIMEOUT_MS = 20_000;
const MAX_ERRORS_LENGTH = 1000;
/** The shell abandons the file, runs a flag or its variable as a command, or is `sh` and meets Bash's syntax. */
const SKIPS_LINES =
  /syntax error(: unexpected end| near)|unexpected EOF|stopped early|(-D\S+=|FLAGS:|\+=|\[\[).*not found/;

export function findShells({ PATH = '' }: Environment): Shells {
  // On Windows, `bash` may start WSL, which has other files and variables.
  if (process.platform === 'win32') return {};
  const dirs = [...PATH.split(delimiter).filter(isAbsolute), '/usr/bin', '/bin'];
  const find = (name: string): string | undefined => dirs.map((dir) => join(dir, name)).find(existsSync);
  return { bash: find('bash'), sh: find('sh') };
}

/** @throws {ConfigError} if a script ends the shell */
export function sourceScripts(scripts: readonly EnvScript[], options: SourceOptions): SourcedScript[] {
  const { bash, sh } = options.shells ?? findShells(options.environment);
  if (bash !== undefined) return sourceInShell(bash, true, scripts, options);
  let { environment } = options;
  const results = scripts.map((script) => {
    const { variables, error } = readEnvFile(preludeOf(script) + (script.obstacle ? '' : script.text), environment);
    environment = variables;
    const errors = script.obstacle ?? error;
    return { script, variables, errors, isIncomplete: errors !== '' };
  });
  return sh && results.some(({ isIncomplete }) => isIncomplete) ? sourceInShell(sh, false, scripts, options) : results;
}

function sourceInShell(shell: string, isBash: boolean, scripts: readonly EnvScript[], options: SourceOptions) {
  const { environment, program, names, args } = options;
  // NUL ends each value and each script's errors, because no variable can contain it. The first field is empty,
  // and absorbs any output of the shell's startup files. A trace of the report would show passwords.
  const fields = ['""', '"$(umask)"', '"$(export -p)"', ...names.map((name) => `"\${${name}-}"`)];
  const report = `{ command printf '%s\\0' ${fields.join(' ')}; } 2>/dev/null; command printf '\\0' >&2`;
  // Errors are recognized by their English text.
  const env = { ...environment, LANGUAGE: 'C' };
  // In sh, a missing file is fatal for `.`, and there is no `source`.
  const commands = isBash ? [] : [`alias .='command .' source='command .'`];
  for (const [i, script] of scripts.entries()) {
    commands.push(preludeOf(script), sourceCommand(script, isBash, env, `ZOOWALK_SCRIPT_${i}`), report);
  }
  const starter = `${environment.ZOOBINDIR}/${program === 'client' ? 'zkCli.sh' : 'zkServer.sh'}`;
  // Under sshd, `bash -c` would read ~/.bashrc.
  const argv = [...(isBash ? ['--norc'] : []), '-c', commands.join('\n'), starter, ...args];
  const stdin = program === 'server' ? 'inherit' : 'ignore';
  const run = (timeout?: number) =>
    spawnSync(shell, argv, { env, stdio: [stdin, 'pipe', 'pipe'], encoding: 'utf8', timeout, killSignal: 'SIGKILL' });
  const first = run(TIMEOUT_MS);
  // If the shell itself was killed, the script is slow, and `zkServer.sh` would wait for it.
  const { stdout, stderr, error } = first.error && first.signal ? run() : first;
  const values = stdout?.split('\0').slice(0, -1) ?? [];
  const messages = stderr?.split('\0') ?? [];
  return scripts.map((script, i): SourcedScript => {
    const [, umask = '', exports = '', ...own] = values.splice(0, fields.length);
    const lines = errorLines(messages[i]?.replaceAll('/dev/fd/8', script.name) ?? '');
    if (!isBash && lines.length > 0) lines.push('it ran in sh; install bash');
    const errors = script.obstacle ?? printable(lines.join('; ').slice(0, MAX_ERRORS_LENGTH));
    if (own.length < names.length) {
      const reason = error?.message ?? (errors || 'it ends the shell');
      throw new ConfigError(`${script.name} did not run to its end (${reason}); correct it`);
    }
    // Bash abandons only the file that it names.
    const skips = (line: string): boolean => SKIPS_LINES.test(line) && (!isBash || line.startsWith(script.name));
    const isIncomplete = script.obstacle !== undefined || lines.some(skips);
    const variables = Object.fromEntries(names.map((name, j) => [name, own[j]]));
    const unexported = names.filter((name) => !new RegExp(`^(declare -\\w+|export) ${name}=`, 'm').test(exports));
    return { script, errors, isIncomplete, umask: umask.slice(-4), variables, unexported };
  });
}

const preludeOf = ({ name }: EnvScript): string =>
  basename(name) === 'java.env' ? `ZOOCFG="$ZOOCFGDIR/\${ZOOCFG:-zoo.cfg}";` : '';

/** Sources the file, or a copy in `env[variable]`: it may hold passwords, and every user can read a command line. */
function sourceCommand(script: EnvScript, isBash: boolean, env: NodeJS.ProcessEnv, variable: string): string {
  const { name, text, isVerbatim, obstacle } = script;
  if (obstacle) return '';
  if (isVerbatim && isBash && !/BASH_SOURCE\[-?[1-9]/.test(text)) return `. ${quote(name)} >/dev/null`;
  // ZOOWALK_SOURCE stands in for BASH_SOURCE. It has the script's path, and then zkEnv.sh for all callers outside it.
  env[variable] = text
    .replace(/(?<=\$\{?)BASH_SOURCE(\[0\]|\b(?!\[))/g, 'ZOOWALK_SOURCE')
    .replace(/(?<=\$\{)BASH_SOURCE\[(-?[1-9])\]/g, (_, n) => `ZOOWALK_SOURCE[${n}<0||${n}>=\${#BASH_SOURCE[@]}]`);
  const source = `. /dev/fd/8 >/dev/null 8<<END\n$${variable}`;
  if (isBash) return `ZOOWALK_SOURCE=(${quote(name)} "$ZOOBINDIR/zkEnv.sh")\n${source}\nEND`;
  // Many errors make sh abandon a file, which then does not end with the successful `:`.
  return `ZOOWALK_SOURCE=${quote(name)}\n${source}\n\n:\nEND\n[ $? -lt 2 ] || echo 'stopped early' >&2`;
}

const quote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** Omits traces, quoted source lines and assigned values, which may hold passwords. */
function errorLines(stderr: string): string[] {
  const lines = stderr.split('\n').filter((line) => !/^$|^\+|: line \d+: `.*'$|warning: setlocale/s.test(line));
  return [...new Set(lines.map((line) => line.replace(/=.*?(?=: [\w ]+$|$)/s, '=…')))];
}
