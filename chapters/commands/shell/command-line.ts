/** What was typed, as words and options: the same ones that Apache's shell finds. */

export class CommandLineError extends Error {
  override readonly name = 'CommandLineError';
}

/** Options by their names, without the dash; the value of one that has none is the empty text. */
export type Flags = ReadonlyMap<string, string>;

export interface CommandWords {
  readonly flags: Flags;
  readonly words: readonly string[];
}

/**
 * Words end at white space. One that begins with a quotation mark goes on to the next one like it, and loses both.
 * @apache ZooKeeperMain.MyCommandOptions#parseCommand
 */
export function wordsOf(line: string): string[] {
  return [...line.matchAll(/"([^"]*)"|'([^']*)'|([^"'\s]\S*)/g)].map(([, double, single, plain]) => {
    return double ?? single ?? plain ?? '';
  });
}

/**
 * Takes the options out, wherever they stand. Behind `--` everything is a word, and so is a negative number.
 * @param known names with blanks between them; a colon behind one says that it has a value: `s w v:`
 * @throws {CommandLineError} an option that there is not, or one without its value
 */
export function separateFlags(words: readonly string[], known: string): CommandWords {
  const takesValue = new Map(known.split(' ').map((name) => [name.replace(':', ''), name.endsWith(':')]));
  const flags = new Map<string, string>();
  const plain: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      plain.push(...rest);
      break;
    }
    if (!/^-./.test(word) || /^-\d+$/.test(word)) plain.push(word);
    else readOption(word, rest);
  }
  return { flags, words: plain };

  function readOption(word: string, following: string[]): void {
    const [, name = '', given] = /^--?([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (!takesValue.has(name)) {
      // Several of one letter may stand together: -se.
      const letters = [...name];
      if (letters.length < 2 || !letters.every((letter) => takesValue.get(letter) === false)) {
        throw new CommandLineError(`There is no option ${word}.`);
      }
      for (const letter of letters) flags.set(letter, '');
      return;
    }
    const value = takesValue.get(name) ? (given ?? following.shift()) : '';
    if (value === undefined) throw new CommandLineError(`The option ${word} needs a value.`);
    flags.set(name, value);
  }
}
