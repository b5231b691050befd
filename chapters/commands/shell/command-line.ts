/** Tokenizing and option parsing for shell commands, compatible with Apache's shell. */

export class CommandLineError extends Error {
  override readonly name = 'CommandLineError';
}

/** Option values by name, without the dash. An option that takes no value maps to the empty string. */
export type Flags = ReadonlyMap<string, string>;

export interface ParsedArgs {
  readonly flags: Flags;
  readonly args: readonly string[];
}

/** A quoted word, a comment or a bare word. Only ASCII whitespace ends one, because that is all that `\s` matches in Java. */
const TOKEN = /(?:"([^"]*)"|'([^']*)'|#((?:[ \t].*)?))(?![^ \t-\r])|[^ \t-\r]+/gs;

export interface CommandLine {
  readonly words: readonly string[];
  /** The text after a `#` that stands alone and is not quoted. */
  readonly comment?: string;
}

/**
 * Splits a line into words. A word that starts with a quote extends to the matching quote, and both quotes are removed.
 *
 * @throws {CommandLineError} if the quotes are ambiguous. The message repeats no word, because one may be a password.
 * @apache ZooKeeperMain.MyCommandOptions#parseCommand
 */
export function tokenize(line: string): CommandLine {
  const words: string[] = [];
  let previous = '';
  for (const [token, double, single, comment] of line.trimStart().matchAll(TOKEN)) {
    const quoted = double ?? single;
    if (comment !== undefined && !closesQuote(comment, previous)) return { words, comment };
    if (comment !== undefined || (quoted === undefined && /^["']/.test(token)))
      throw new CommandLineError(
        'Unmatched quote. Enclose the whole word in a kind of quote that it does not contain.',
      );
    if (quoted !== undefined && isOption(quoted) && !words.includes('--'))
      throw new CommandLineError(
        'A quoted word starts with a dash. Put -- before a value, and do not quote an option.',
      );
    words.push(quoted ?? token);
    previous = quoted === undefined ? token : '';
  }
  return { words };
}

/** In `key="a # b"`, the `#` is probably meant as part of the value. */
const closesQuote = (comment: string, word: string): boolean =>
  ['"', "'"].some((quote) => word.split(quote).length % 2 === 0 && comment.includes(quote));

const isOption = (word: string): boolean => /^-./.test(word) && !isInteger(word);

export const isInteger = (word: string): boolean => /^-?\d+$/.test(word);

/**
 * Separates options from positional arguments, in any order. Negative numbers and everything after `--` are positional.
 * @param optionSpec space-separated option names; a trailing colon marks one that takes a value: `s w v:`
 * @param maxArgs after this many positional arguments, a word that starts with `#` begins a comment
 * @throws {CommandLineError} if an option is unknown, lacks its value, or has two different ones
 */
export function parseArgs(
  words: readonly string[],
  optionSpec: string,
  maxArgs = Number.POSITIVE_INFINITY,
): ParsedArgs {
  const takesValue = new Map(optionSpec.split(' ').map((name) => [name.replace(':', ''), name.endsWith(':')]));
  const flags = new Map<string, string>();
  const positionals: string[] = [];
  const rest = words.values();
  let takesOptions = true;
  for (const token of rest) {
    if (positionals.length === maxArgs && token.startsWith('#')) break;
    if (takesOptions && token === '--') takesOptions = false;
    else if (takesOptions && isOption(token)) readOption(token, rest);
    else positionals.push(token);
  }
  return { flags, args: positionals };

  function readOption(token: string, remaining: Iterator<string, undefined>): void {
    // The word is not shown, because `addauth` may have got it as part of a password.
    if (optionSpec === '') throw new CommandLineError('This command has no options. Put -- before a leading dash.');
    const [, name = '', inlineValue] = /^--?([^=]*)(?:=(.*))?$/s.exec(token) ?? [];
    if (inlineValue !== undefined && !takesValue.get(name)) throw new CommandLineError(`Unknown option ${token}.`);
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
    if ((flags.get(name) ?? value) !== value)
      throw new CommandLineError(`Option -${name} has two values. Give it once, and join a list with commas.`);
    flags.set(name, value);
  }
}
