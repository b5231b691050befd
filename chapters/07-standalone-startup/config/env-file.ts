/**
 * Reads the variable assignments in java.env and zookeeper-env.sh, the shell scripts that Apache's `zkEnv.sh` sources.
 *
 * The script is never run. Quotes, `$NAME`, `${NAME}` and `${NAME:-default}` are expanded. What only a shell could
 * determine, such as the output of a command or an assignment inside `if`, is marked with `UNKNOWN`.
 */

import type { ConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import type { Environment } from '#07-standalone-startup/config/jvm-flags.js';

/** No environment variable can contain this character. */
export const UNKNOWN = '\0';

export interface EnvFileResult {
  readonly environment: Environment;
  readonly warnings: readonly string[];
}

const MAX_VALUE_LENGTH = 0x10_0000;

const SUBSTITUTION = /\$\((?:[^()]|\([^()]*\))*\)|`[^`]*`|\$\{[^}]*\}/.source;
const DOUBLE_QUOTED = `"(?:${SUBSTITUTION}|\\\\.|(?!\\$[({])[^"\\\\\`])*"`;
/** A comment, an operator or a word. */
const TOKEN = new RegExp(`#[^\\n]*|&&|\\|\\||[\\n;]|(?:${DOUBLE_QUOTED}|'[^']*'|${SUBSTITUTION}|\\\\.|[^\\s;])+`, 'gs');
const QUOTING = new RegExp(`(${DOUBLE_QUOTED})|'([^']*)'|\\\\(.)|${SUBSTITUTION}|\\$\\w+`, 'gs');
const EXPANSION = new RegExp(`\\\\(["\\\\$\`])|${SUBSTITUTION}|\\$\\w+`, 'gs');

const BLOCK_STARTS = ['if', 'case', 'for', 'while', 'until', '{'];
const BLOCK_ENDS = ['fi', 'esac', 'done', '}'];

/** @throws {ConfigError} if a value grows too long */
export function readEnvFile({ name, text }: ConfigFile, initial: Environment): EnvFileResult {
  const variables = new Map(Object.entries(initial));
  const warnings: string[] = [];
  let depth = 0;
  let isAfterCondition = false;
  let isCommandStart = true;
  for (const token of text.replace(/\\\r?\n|\r/g, '').match(TOKEN) ?? []) {
    const isOperator = ['\n', ';', '&&', '||'].includes(token);
    if (isOperator) isAfterCondition = token.length === 2 || (isAfterCondition && isCommandStart);
    else if (BLOCK_STARTS.includes(token) && (isCommandStart || token === '{')) depth++;
    else if (BLOCK_ENDS.includes(token) && isCommandStart) depth = Math.max(0, depth - 1);
    else if (isCommandStart && (token === '.' || token === 'source')) {
      warnings.push(`${name} sources another script, which is not read; export its JVM flags in the environment`);
    }
    isCommandStart = isOperator || ['then', 'else', 'do', '{'].includes(token);
    const [, variable, plus, word = ''] = /^(\w+)(\+?)=(.*)$/s.exec(token) ?? [];
    if (variable === undefined) continue;
    const previous = variables.get(variable) ?? '';
    const value = (plus === '' ? '' : previous) + expandWord(word, variables);
    if (value.length > MAX_VALUE_LENGTH) throw new ConfigError(`${name}: ${variable} is longer than 1 MiB`);
    variables.set(variable, depth > 0 || isAfterCondition ? markConditional(previous, value) : value);
  }
  return { environment: Object.fromEntries(variables), warnings };
}

type Variables = ReadonlyMap<string, string | undefined>;

function expandWord(word: string, variables: Variables): string {
  return word.replace(QUOTING, (text, doubleQuoted?: string, singleQuoted?: string, escaped?: string) =>
    doubleQuoted === undefined
      ? (singleQuoted ?? escaped ?? substitute(text, variables))
      : doubleQuoted
          .slice(1, -1)
          .replace(EXPANSION, (inner, literal?: string) => literal ?? substitute(inner, variables)),
  );
}

function substitute(expression: string, variables: Variables): string {
  const [, bare, braced, fallback = ''] = /^\$(?:(\w+)|\{(\w+)(?::?-([^$`]*))?\})$/s.exec(expression) ?? [];
  const name = bare ?? braced;
  if (name !== undefined) return variables.get(name) || expandWord(fallback, variables);
  return markConditional('', expression.match(/-D[\w.-]+=/g)?.join(' ') ?? '') + UNKNOWN;
}

/** Keeps the previous value, and marks each word that the assignment may add to it. */
function markConditional(previous: string, value: string): string {
  const known = new Set(previous.split(/\s+/));
  const added = value.split(/\s+/).filter((word) => word !== '' && !known.has(word));
  if (added.length === 0) return previous;
  // A variable that holds a single value, such as a path, is unknown as a whole.
  const isFlags = /(^|\s)-/.test(`${previous} ${value}`);
  return isFlags ? [previous, ...added.map((word) => word + UNKNOWN)].join(' ') : UNKNOWN;
}
