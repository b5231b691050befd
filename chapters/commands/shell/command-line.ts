/** Tokenizing and option parsing for shell commands, compatible with Apache's shell. */

export class CommandLineError extends Error {
  override readonly name = 'CommandLineError';
}

/** Option values by name, without the dash. An option that takes no value maps to the empty string. */
export type Flags = ReadonlyMap<string, string>;

export type Warn = (message: string) => void;

export interface ParsedArgs {
  readonly flags: Flags;
  readonly args: readonly string[];
}

/** Only ASCII whitespace separates words, because that is all that `\s` matches in Java. */
const WORD = /"([^"]*)"\s?|'([^']*)'\s?|[^"' \t-\r][^ \t-\r]*/g;
export const UNICODE_WORD = /"([^"]*)"|'([^']*)'|[^"'\s]\S*/g;

/**
 * Splits a line into words. A word that starts with a quote extends to the matching quote, and both quotes are removed.
 * A quote without a match is dropped.
 *
 * @apache ZooKeeperMain.MyCommandOptions#parseCommand
 */
export const tokenize = (line: string, pattern = WORD): string[] =>
  Array.from(line.trimStart().matchAll(pattern), ([word, double, single]) => double ?? single ?? word);

/** Whether a word starts with a quote that is not closed at the end of a word. */
export const hasStrayQuote = (line: string): boolean =>
  /["']/.test(line.replaceAll(/(?:"[^"]*"|'[^']*')(?!\S)|[^"'\s][^ \t-\r]*/g, ''));

export const isInteger = (word: string): boolean => /^-?\d+$/.test(word);

/**
 * Separates options from positional arguments, in any order. Negative numbers and everything after `--` are positional.
 * @param optionSpec space-separated option names; a trailing colon marks one that takes a value: `s w v:`
 * @throws {CommandLineError} if an option is unknown or its value is missing
 */
export function parseArgs(words: readonly string[], optionSpec: string): ParsedArgs {
  const takesValue = new Map(optionSpec.split(' ').map((name) => [name.replace(':', ''), name.endsWith(':')]));
  const flags = new Map<string, string>();
  const positionals: string[] = [];
  const rest = words.values();
  for (const token of rest) {
    if (token === '--') return { flags, args: [...positionals, ...rest] };
    if (!/^-./.test(token) || isInteger(token)) positionals.push(token);
    else readOption(token, rest);
  }
  return { flags, args: positionals };

  function readOption(token: string, remaining: Iterator<string, undefined>): void {
    const [, name = '', inlineValue] = /^--?([^=]*)(?:=(.*))?$/s.exec(token) ?? [];
    // `-e=false` must not turn the option on.
    const isOn = /^(true|yes|y|on|1)$/i.test(inlineValue ?? 'on');
    if (!isOn && !takesValue.get(name)) throw new CommandLineError(`Unknown option ${token}.`);
    if (!takesValue.has(name)) {
      // Single-letter flags can be combined, as in -se.
      const letters = [...name];
      if (letters.length < 2 || !letters.every((letter) => takesValue.get(letter) === false)) {
        throw new CommandLineError(`Unknown option ${token}.`);
      }
      for (const letter of letters) flags.set(letter, '');
      return;
    }
    const value = takesValue.get(name) ? (inlineValue ?? remaining.next().value) : '';
    if (value === undefined) throw new CommandLineError(`Option ${token} requires a value.`);
    flags.set(name, value);
  }
}
