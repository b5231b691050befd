/** What was typed, as words and options: the same ones that Apache's shell finds. */

export class CommandLineError extends Error {
  override readonly name = 'CommandLineError';
}

/** Options by their names, without the dash; the value of one that has none is the empty text. */
export type Flags = ReadonlyMap<string, string>;

export interface ParsedArgs {
  readonly flags: Flags;
  readonly args: readonly string[];
}

/**
 * Words end at white space. One that begins with a quotation mark goes on to the next one like it, and loses both.
 * @apache ZooKeeperMain.MyCommandOptions#parseCommand
 */
export function tokenize(line: string): string[] {
  return [...line.matchAll(/"([^"]*)"|'([^']*)'|([^"'\s]\S*)/g)].map(([, double, single, plain]) => {
    return double ?? single ?? plain ?? '';
  });
}

/**
 * Takes the options out, wherever they stand. Behind `--` everything is a word, and so is a negative number.
 * @param optionSpec names with blanks between them; a colon behind one says that it has a value: `s w v:`
 * @throws {CommandLineError} an option that there is not, or one without its value
 */
export function parseArgs(words: readonly string[], optionSpec: string): ParsedArgs {
  const takesValue = new Map(optionSpec.split(' ').map((name) => [name.replace(':', ''), name.endsWith(':')]));
  const flags = new Map<string, string>();
  const positionals: string[] = [];
  const rest = [...words];
  for (let token = rest.shift(); token !== undefined; token = rest.shift()) {
    if (token === '--') {
      positionals.push(...rest);
      break;
    }
    if (!/^-./.test(token) || /^-\d+$/.test(token)) positionals.push(token);
    else readOption(token, rest);
  }
  return { flags, args: positionals };

  function readOption(token: string, remaining: string[]): void {
    const [, name = '', inlineValue] = /^--?([^=]*)(?:=(.*))?$/s.exec(token) ?? [];
    if (!takesValue.has(name)) {
      // Several of one letter may stand together: -se.
      const letters = [...name];
      if (letters.length < 2 || !letters.every((letter) => takesValue.get(letter) === false)) {
        throw new CommandLineError(`There is no option ${token}.`);
      }
      for (const letter of letters) flags.set(letter, '');
      return;
    }
    const value = takesValue.get(name) ? (inlineValue ?? remaining.shift()) : '';
    if (value === undefined) throw new CommandLineError(`The option ${token} needs a value.`);
    flags.set(name, value);
  }
}
