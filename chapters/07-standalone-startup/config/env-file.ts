/**
 * Reads java.env and zookeeper-env.sh on a system without Bash.
 *
 * It accepts only comments and plain assignments, with quotes, `$NAME`, `${NAME}` and `${NAME:-default}`, and gives them
 * the values that Bash would. It stops at anything else, because the lines after that might be conditional.
 */

import type { Environment } from '#07-standalone-startup/config/jvm-flags.js';

const MAX_VALUE_LENGTH = 0x10_0000;

const REFERENCE = /\$[A-Za-z_]\w*(?!\w|\\\n\w)|\$\{[A-Za-z_]\w*(?::?-[^$`'"\\{}~]*)?\}/.source;
const DOUBLE_QUOTED = `"(?:${REFERENCE}|\\\\.|[^"\\\\$\`])*"`;
const WORD = `(?:${DOUBLE_QUOTED}|'[^']*'|${REFERENCE}|\\\\.|[^\\s;&|<>()~'"\\\\$\`{])*`;
/** A separator, or a name with an optional value. */
const TOKEN = new RegExp(`#[^\\n]*|[ \\t\\n;]|\\\\\\n|([A-Za-z_]\\w*)(?:(\\+?)=(${WORD}))?(?=[ \\t\\n;]|$)`, 'gsy');
const QUOTING = new RegExp(`(${DOUBLE_QUOTED})|'([^']*)'|\\\\(.)|${REFERENCE}`, 'gs');
const EXPANSION = new RegExp(`\\\\(["\\\\$\`\\n])|${REFERENCE}`, 'gs');

type Variables = ReadonlyMap<string, string | undefined>;

/** @returns the variables, and an error unless it read the whole text */
export function readEnvFile(text: string, initial: Environment): { variables: Environment; error: string } {
  const variables = new Map(Object.entries(initial));
  /** The variables that the current command sees. `export` expands all of its arguments before it assigns any. */
  let visible: Variables | null = null;
  let position = 0;
  for (const [token, variable, plus, word] of text.matchAll(TOKEN)) {
    if (token === ';' && visible === null) break;
    if (token === '\n' || token === ';') visible = null;
    else if (token === 'export' && visible === null) visible = new Map(variables);
    else if (variable !== undefined) {
      visible ??= variables;
      if (word !== undefined) {
        const value = (plus ? (variables.get(variable) ?? '') : '') + expandWord(word, visible);
        if (value.length > MAX_VALUE_LENGTH) break;
        variables.set(variable, value);
      } else if (visible === variables) break;
    }
    position += token.length;
  }
  const line = text.slice(0, position).split('\n').length;
  const error = `line ${line} is not a plain assignment, and there is no bash to run it; write it as NAME="value"`;
  return { variables: Object.fromEntries(variables), error: position === text.length ? '' : error };
}

function expandWord(word: string, variables: Variables): string {
  const expand = (text: string, escaped?: string): string => escaped?.replace('\n', '') ?? lookUp(text, variables);
  return word.replace(
    QUOTING,
    (text, doubleQuoted?: string, singleQuoted?: string, escaped?: string) =>
      doubleQuoted?.slice(1, -1).replace(EXPANSION, expand) ?? singleQuoted ?? expand(text, escaped),
  );
}

function lookUp(reference: string, variables: Variables): string {
  const [, name = '', colon, fallback = ''] = /(\w+)(?:(:?)-(.*)\})?/s.exec(reference) ?? [];
  const value = variables.get(name);
  return colon ? value || fallback : (value ?? fallback);
}
